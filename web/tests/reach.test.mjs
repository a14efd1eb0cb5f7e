// Feedback reaches a screen reader, and buttons stay within reach of a finger and of the keyboard.

import assert from "node:assert/strict";
import { test } from "node:test";

import { PHONE, SLOW, open } from "./browser.mjs";

const STILL = { reducedMotion: "reduce" };
const PHONES = [[360, 640], [390, 844], [640, 360], [844, 390]];

/**
 * Returns a function that runs an action, and returns what a screen reader has read out since its last
 * call: the nodes that were added to a live region that was on the screen before.
 */
async function listen(person) {
    await person.frame();
    await person.page.evaluate(() => {
        const LIVE = "[aria-live], [role=status], [role=alert]";
        const regions = () => [...document.querySelectorAll(LIVE)].filter((region) => region.checkVisibility());
        let known = regions();
        window.heard = [];
        new MutationObserver((changes) => {
            const own = changes.filter(({ target }) => known.includes(target.closest(LIVE)));
            window.heard.push(...own.flatMap(({ addedNodes }) => [...addedNodes].map(({ textContent }) => textContent)));
            known = regions();
        }).observe(document.body, { childList: true, subtree: true, attributeFilter: ["hidden"] });
    });
    return async (action) => {
        await action();
        await person.frame();
        // One more frame must add nothing.
        await person.lab(() => {});
        await person.frame();
        return person.page.evaluate(() => window.heard.splice(0));
    };
}

/** Presses a button with the keyboard, and checks that the focus is still somewhere on the screen. */
async function pressOn(person, button) {
    await person.press("Shift");
    await (typeof button === "string" ? person.page.getByRole("button", { name: button }) : button).first().press("Enter");
    await person.frame();
    const hasFocus = await person.page.evaluate(() => document.activeElement !== document.body && document.activeElement.checkVisibility());
    assert.ok(hasFocus, `the focus is lost after ${button}`);
}

const linesOf = (paragraphs) => paragraphs.flatMap(({ text, forButtons }) => (forButtons ?? text).replaceAll("*", "").split("\n"));
const stops = (person) => person.until(({ runs }) => !runs);

function assertOnce(heard, sentences) {
    assert.ok(sentences.length > 0);
    for (const sentence of sentences) {
        assert.equal(heard.filter((text) => text === sentence).length, 1, `${sentence} in ${JSON.stringify(heard)}`);
    }
}

/** Returns the buttons that a finger can't press without scrolling. */
async function outOfReach(page, names) {
    const isFree = (button) => {
        const { x, y, width, height } = button.getBoundingClientRect();
        return height >= 29 && [0.1, 0.9].every((share) => button.contains(document.elementFromPoint(x + width * share, y + height * share)));
    };
    const missing = [];
    for (const name of names) {
        const button = page.getByRole("button", { name, exact: true });
        if ((await button.count()) !== 1 || !(await button.evaluate(isFree))) {
            missing.push(name);
        }
    }
    return missing;
}

async function atSizes(person, sizes, check) {
    for (const [width, height] of sizes) {
        await person.page.setViewportSize({ width, height });
        await person.frame();
        await check(`${width} × ${height}`);
    }
}

test("a screen reader is told the verdict of the drill, and the next question", async () => {
    const person = await open("#quiz=g4-7-server", STILL);
    const hears = await listen(person);
    const offers = person.page.locator("button.offer");

    const right = await hears(() => pressOn(person, offers));
    const { paragraphs } = (await person.stage()).course;
    assert.deepEqual(right, ["Right: term 4, voteGranted false.", "Has another candidate got my vote? yes, S1: refuse.", ...linesOf(paragraphs)]);

    const next = await hears(() => pressOn(person, "Next question"));
    assertOnce(next, ["Question 2 of 12", (await person.stage()).course.drill.question]);

    await hears(() => person.follows("#quiz=g4-7-server"));
    const [wrong] = await hears(() => pressOn(person, offers.nth(1)));
    assert.equal(wrong, "Not quite: you said “term 4, voteGranted true”. The answer: term 4, voteGranted false.");
    await pressOn(person, "See the harm");
    await person.leaves();
});

test("a screen reader is told a lesson, a question, a hint and a verdict, each whole and once", async () => {
    const person = await open("#scene=figure-8", STILL);
    const hears = await listen(person);
    const lines = async () => linesOf((await person.stage()).course.paragraphs);

    assertOnce(await hears(() => person.follows("#learn=core")), await lines());
    assertOnce(await hears(() => person.follows("#quiz=g4-7")), await lines());
    assert.deepEqual(await hears(() => pressOn(person, "Hint")), (await lines()).slice(1));

    const answered = await hears(() => pressOn(person, "Yes").then(() => stops(person)));
    assert.deepEqual(answered, (await lines()).slice(1));
    assert.equal(answered[0], "Right: Yes.");
    await pressOn(person, "Leave");
    await person.leaves();
});

test("a screen reader is told each refusal, hint and move of a level, and the win", async () => {
    const person = await open("#learn=majority", STILL);
    const hears = await listen(person);
    const lines = async () => linesOf((await person.stage()).course.paragraphs);
    const opening = await lines();
    const added = async () => (await lines()).filter((line) => !opening.includes(line));

    for (const refused of [() => person.press("r"), () => person.press("r"), () => pressOn(person, "Restart"), () => pressOn(person, "Restart")]) {
        assert.deepEqual(await hears(refused), ["S1 is running already."]);
    }
    assert.deepEqual(await hears(() => pressOn(person, "Hint")), await added());

    const moved = await hears(() => pressOn(person, "Cut off").then(() => stops(person)));
    assertOnce(moved, ["Move 1.", ...(await added())]);
    assert.match(moved.join(), /Partition, group of S1/);
    assert.deepEqual(moved.filter((text) => opening.includes(text)), []);

    await hears(() => pressOn(person, "Write").then(() => stops(person)));
    const won = await hears(() => pressOn(person, "Crash").then(() => stops(person)));
    assertOnce(won, [(await person.stage()).course.level.won, ...(await lines())]);
    await pressOn(person, "Switch the rule on");
    await person.leaves();
});

test("a screen reader is told the first note of a scene, and the messages of the page", async () => {
    const person = await open("#learn=majority", STILL);
    const hears = await listen(person);
    const opened = await hears(() => person.follows("#scene=figure-8"));
    const [start] = (await person.stage()).note.text.split("`");
    assert.equal(opened.filter((text) => text.startsWith(start)).length, 1);

    const shares = () => pressOn(person, "Share").then(() => person.page.waitForSelector("#says:text('Link copied')"));
    assertOnce(await hears(shares), ["Link copied"]);
    await person.leaves();
});

test("on a phone, Learn and Share stay within reach, and so do the ways out of the course", SLOW, async () => {
    const person = await open("", { ...PHONE, ...STILL });
    const { page } = person;
    const check = (state) =>
        atSizes(person, [[320, 450], ...PHONES], async (size) => {
            await page.locator("#cluster").evaluate((cluster) => cluster.scrollTo(0, cluster.scrollHeight));
            assert.deepEqual(await outOfReach(page, ["Learn", "Share", "Run"]), [], `${state}, ${size}`);
            assert.ok((await page.getByRole("slider", { name: "Time" }).boundingBox()).width >= 56, `${state}, ${size}`);
        });

    await person.runs(1000);
    await page.getByRole("button", { name: "Write" }).tap();
    await person.runs(300);
    await check("after a write");
    await person.runs("isolate leader", "loss 20%", 1500);
    await person.press("ArrowUp");
    await check("in the past, with faults");

    await person.runs("heal all", "break one-vote-per-term");
    for (let tries = 0; tries < 20 && (await person.stage()).picture.isSafe; tries += 1) {
        await person.runs("fire-timer 1,2", 100);
    }
    assert.equal((await person.stage()).picture.isSafe, false);
    await check("after a violation");

    await page.setViewportSize(PHONE.viewport);
    await page.getByRole("button", { name: "Share" }).tap();
    await page.waitForSelector("#says:text('Link copied')");
    await page.getByRole("button", { name: "Learn", exact: true }).tap();
    await person.until(({ course }) => course);

    await atSizes(person, PHONES, async (size) => {
        for (const name of ["Map", "Words"]) {
            await page.getByRole("button", { name, exact: true }).tap();
            await page.getByRole("dialog", { name }).waitFor();
            assert.ok((await page.locator(".lists .choices").boundingBox()).height >= 200, `${name}, ${size}`);
            await page.getByRole("button", { name: "Close" }).tap();
            await person.frame();
        }
    });
    await page.getByRole("button", { name: "Leave" }).tap();
    await person.until(({ course }) => !course);
    await person.leaves();
});

const LESSON =
    "S1 has crashed, and S3 leads term 3. Its log ends with an entry that S2 has never seen, while S2 still holds an older " +
    "entry at the same index. The leader now sends its newest entry, and names the index and the term of the entry before it. " +
    "What will S2 do with this message?";
const CHOICES = [
    "It refuses, because the entry before it differs",
    "It accepts, and overwrites its own older entry too",
    "It waits until a majority has stored the new entry",
];
const MOVE =
    "S1 sent x=2 to S2 and S3, but the partition dropped both messages. S2 timed out first, and asked S3 for its vote. " +
    "S3 refused, because its own log ends in a newer term than that of S2.";

test("long lessons leave room for the picture and the buttons", SLOW, async () => {
    const person = await open("#learn=majority", { ...PHONE, ...STILL });
    const { page } = person;
    await page.evaluate(async () => {
        const { Lab } = await import("lab");
        const { view } = Lab.prototype;
        Lab.prototype.view = function (first) {
            const stage = JSON.parse(view.call(this, first));
            return JSON.stringify({ ...stage, course: { ...stage.course, ...window.texts } });
        };
    });
    const said = (kind, text) => ({ kind, text, forButtons: null });
    const next = (label) => ({ key: "Enter", label });
    const [opening] = (await person.stage()).course.paragraphs;
    const answer = [said("hint", LESSON), said("wrong", `Not quite: you said “${CHOICES[1]}”.`), said("text", LESSON)];

    for (const [link, texts, buttons] of [
        ["majority", { paragraphs: [opening, said("hint", MOVE)] }, ["Write", "Undo", "Hint"]],
        ["majority", { paragraphs: [opening, said("hint", MOVE)], next: next("Try again") }, ["Try again"]],
        ["core-check", { paragraphs: [said("text", LESSON)], choices: CHOICES, next: null, task: null }, CHOICES],
        ["core-check", { paragraphs: LESSON.split(/ (?=What)/).map((line) => said("text", line)), choices: CHOICES }, CHOICES],
        ["core-check", { paragraphs: answer, choices: [], next: next("Next") }, ["Next"]],
    ]) {
        await page.evaluate((texts) => (window.texts = texts), texts);
        await person.follows(`#learn=${link}`);
        await atSizes(person, [...PHONES, [1280, 720]], async (size) => {
            const place = `${buttons[0]}, ${size}`;
            assert.deepEqual(await outOfReach(page, [...buttons, "Words", "Map", "Leave"]), [], place);
            const [board, footer] = [await page.locator(".board").boundingBox(), await page.locator("footer").boundingBox()];
            assert.ok(board.height >= 195 && board.y + board.height <= footer.y, `${place}: ${JSON.stringify(board)}`);

            // Only the smallest phone, held sideways, scrolls its text.
            const hidden = await page.locator(".says").evaluate((says) => says.scrollHeight - says.clientHeight);
            assert.ok(hidden <= 2 || size === "640 × 360", `${place}: ${hidden}`);
        });
    }

    // The bars of a browser can leave so little that the picture scrolls.
    await atSizes(person, [[568, 260]], async () => assert.deepEqual(await outOfReach(page, ["Next"]), []));
    await person.leaves();
});
