// An excursion or a reload returns to where it began, and leaves nothing behind.

import assert from "node:assert/strict";
import { test } from "node:test";

import { LAPTOP, PHONE, SLOW, drop, open } from "./browser.mjs";

/** Presses keys, and plays each step, slide or turn to its end. */
const does = (person, ...keys) =>
    person.lab((lab, keys) => {
        for (const key of keys) {
            lab.key(key, false, false, false);
            lab.runTo(JSON.parse(lab.view()).now + 20_000);
        }
    }, keys);

/** Returns all that tells a user where they are. */
async function placeOf(person) {
    const { activity, course, slide, note, task, partition, otherBranch } = await person.stage();
    const step = course && [course.title, course.step, course.paragraphs, course.choices, course.level, course.drill];
    const hash = await person.lab((lab) => lab.traceHash());
    return { activity, step, slide: slide?.labels, note: note?.isFirstStep ? undefined : note?.text, task, partition, otherBranch, hash };
}

async function opensResult(person, question, title) {
    await person.clicks("Search");
    await person.page.getByRole("dialog").getByRole("textbox").fill(question);
    await person.page.locator("button.result:visible", { hasText: title }).first().click();
    await person.frame();
}

async function goesBack(person, how) {
    const loads = how === "browser" || !(await person.stage()).excursionOrigin;
    const popped = loads && person.page.evaluate(() => new Promise((done) => addEventListener("popstate", () => done(), { once: true })));
    await (how === "browser" ? person.page.goBack() : person.clicks(/^Back to (slide|question|the le|the co|your)/));
    await popped;
    await person.frame();
}

/** The address of each activity, and how a user gets on in it. */
const ACTIVITIES = [
    ["#quiz=g4-7", (person) => does(person, "1", "Enter", "Enter", "2")],
    ["#quiz=g4-7-server", (person) => does(person, "1", "Enter", "2")],
    ["#learn=majority", (person) => does(person, "1", "n")],
    ["#learn=core-log", (person) => does(person, "s", "s")],
    ["#without=up-to-date-check", (person) => does(person, "Enter", "Enter")],
    ["#lecture=raft-basics&from=27.1", (person) => does(person, "PageDown")],
    ["#scene=figure-8", (person) => does(person, "PageDown", "PageDown")],
    ["#task=two-down&student=Ada", (person) => person.runs(1000, "crash 2", 100, "answer 1 4")],
    ["#nodes=3&seed=42", (person) => person.runs(1000, "write x=1", 100, "crash 2", 100)],
];

test("a quiz, a drill and a level continue after a search and after a reload", async () => {
    const person = await open("#seed=1", LAPTOP);
    for (const [address, getsOn] of ACTIVITIES.slice(0, 3)) {
        await getsOn(await person.follows(address));
        const place = await placeOf(person);

        assert.deepEqual(await placeOf(await person.reloads()), place, address);
        await person.press("/");
        await person.page.getByRole("dialog").getByRole("textbox").fill("no-op");
        await person.clicks("The complete commit rule");
        await goesBack(person, "browser");
        assert.deepEqual(await placeOf(person), place, address);
    }
    await person.leaves();
});

test("random excursions and reloads from every activity end at the same place", SLOW, async () => {
    let state = 2027;
    const pick = (items) => {
        state = (state * 48_271) % 2_147_483_647;
        return items[state % items.length];
    };
    const results = [["no-op", "The complete commit rule"], ["Writes need a majority", "Writes need a majority"], ["figure-7", "Figure 7"]];

    const person = await open("#seed=1", LAPTOP);
    for (const [address, getsOn] of ACTIVITIES) {
        await getsOn(await person.follows(address));
        const place = await placeOf(person);

        for (let round = 0; round < 3; round += 1) {
            const [question, title] = pick(results);
            const way = pick(["reload", "button", "button", "browser", "reload and button"]);
            if (way === "reload") {
                await person.reloads();
            } else {
                await opensResult(person, question, title);
                assert.notDeepEqual(await placeOf(person), place);
                // A scene during a lecture keeps the lecture's address, so a reload ends it.
                const keepsAddress = place.slide && question === "figure-7";
                if (way === "reload and button") {
                    await person.reloads();
                }
                if (!keepsAddress || way !== "reload and button") {
                    await goesBack(person, keepsAddress ? "button" : way);
                }
            }
            assert.deepEqual(await placeOf(person), place, `${address}, ${question}, ${way}`);
            assert.ok(await person.page.locator(".way-back").isHidden(), `${address}, ${question}, ${way}`);
        }
    }
    await person.leaves();
});

test("a scene during a lecture plays its own notes, and a button returns to the slide", SLOW, async () => {
    for (const device of [LAPTOP, PHONE]) {
        const person = await open("#lecture=raft-basics&from=27.1", device);
        const place = await placeOf(person);
        await person.chooses("Scenes");
        await person.clicks(/^Figure 8/);
        await person.clicks("Answer");
        await person.clicks("Next");
        const { title, note } = await person.stage();
        assert.deepEqual([title, note.number, note.of], ["Figure 8", 2, 6]);

        await person.clicks("Back to slide 27.1");
        assert.deepEqual(await placeOf(person), place);
        await person.leaves();
    }
});

test("the run of an answer leaves nothing behind", SLOW, async () => {
    const person = await open("#nodes=5&seed=42", LAPTOP);
    await person.runs(1000, "write x=1", 500);
    const place = await placeOf(person);

    for (const returns of [() => person.clicks("Back to your cluster"), () => person.clicks("Undo"), () => person.reloads()]) {
        await person.lab((lab) => lab.command("possible S2 leads next"));
        await does(person, "PageDown");
        await person.frame();
        assert.equal(await person.page.getByRole("button", { name: "Back to now" }).count(), 0);

        await returns();
        assert.deepEqual(await placeOf(person), place);
        assert.doesNotMatch(await person.page.locator(".story").innerText(), /Script:/);
    }
    await person.leaves();
});

test("a link to a slide that does not exist opens the lecture, and names that slide", async () => {
    const person = await open("#lecture=raft-basics&from=10.9");
    assert.equal((await person.stage()).slide?.labels[0], "10.1");
    await person.page.locator("#says", { hasText: "There is no slide 10.9" }).waitFor();
    await person.leaves();
});

test("an edited lecture opens at the same slide", async () => {
    const person = await open("#seed=1");
    const lecture = (word) => ["mine.md", `# Mine\n\n## A\nOne.\n\n## B\nTwo.\n\n## C\n${word}.\n`];
    await drop(person, lecture("Three"));
    await person.until(({ slide }) => slide);
    await does(person, "PageDown", "PageDown", "PageDown");
    await person.page.getByText("Three.").first().waitFor();

    await drop(person, lecture("Four"));
    await person.page.locator(".slide-text", { hasText: "Four." }).waitFor();
    await person.leaves();
});

test("the theme stays after a reload", async () => {
    const person = await open("#seed=1", { colorScheme: "light" });
    await (await person.chooses("Dark or light")).reloads();
    assert.equal(await person.page.locator("html").getAttribute("data-theme"), "dark");
    await person.leaves();
});
