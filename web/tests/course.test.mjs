// The course, played with the buttons of the page.

import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { test } from "node:test";

import { LAPTOP, PHONE, SLOW, open } from "./browser.mjs";

const AXE = createRequire(import.meta.url).resolve("axe-core/axe.min.js");

/** Plays the course to its end. It runs in the page, because a driver would need minutes. */
async function play([glossary, solutions]) {
    const { host } = await import("host");
    const course = () => JSON.parse(host.act((lab) => lab.view())).course;
    const all = (selector) => [...document.querySelectorAll(selector)].filter((element) => element.checkVisibility());
    let seed = 1;
    const random = (count) => (seed = (seed * 48271) % 2147483647) % count;
    const found = new Set();
    const verdicts = new Set();
    const solved = new Set();

    async function press(button) {
        button.dispatchEvent(new MouseEvent("click", { bubbles: true }));
        await new Promise(requestAnimationFrame);
        const now = course();
        if (now.list) {
            return;
        }
        const labels = all("#cluster [aria-label], #cluster [title]").map((element) => `${element.ariaLabel} ${element.title}`);
        const text = [document.body.innerText, ...labels, ...all("#cluster text").map(({ textContent }) => textContent)]
            .join(" ")
            // The course introduces these names in quotes, and never relies on them.
            .replaceAll(/“(RequestVote|AppendEntries)”/g, "")
            // A title announces what its chapter explains.
            .replace(now.title, "");
        const place = `${now.title}, step ${now.step[0]}`;
        for (const { className, id, scrollHeight, clientHeight } of all("#cluster, .side")) {
            if (scrollHeight > clientHeight + 2) {
                found.add(`${place}: ${id || className} scrolls`);
            }
        }
        now.paragraphs.forEach(({ kind }) => verdicts.add(kind));
        for (const forms of glossary.filter(([name]) => !now.knows.includes(name))) {
            const [use] = new RegExp(`.{0,30}\\b(${forms.join("|")})s?\\b`, "i").exec(text) ?? [];
            if (use) {
                found.add(`${place}: ${use}`);
            }
        }
    }
    const named = (label) => all(".course button, footer button").find(({ firstChild }) => firstChild.textContent === label);
    const any = (selector) => all(selector)[random(all(selector).length || 1)];

    const select = (id) => press(all("[data-server]").find(({ ariaLabel }) => ariaLabel.startsWith(id)));

    async function solve({ title, tools }) {
        for (const [key, id] of solutions[title].split(" ")) {
            if (id) {
                await select(`S${id}`);
            }
            await press(named(tools.find((tool) => tool.key === key).label));
            await press(named("Skip"));
        }
        if (all(".goal.won h2")[0]?.textContent.startsWith("★")) {
            solved.add(title);
        }
        await press(all(".puzzle [role=switch]")[0]);
    }

    // After the last level, the sheet of rules links to the paper.
    for (let left = 400; left > 0 && !course().list?.link; left -= 1) {
        const { list, level, next, choices } = course();
        if (list) {
            await press(all(".lists [aria-current]")[0]);
        } else if (next) {
            await press(named(next.label));
        } else if (level) {
            await press(named("Hint"));
            await solve(course());
        } else {
            await press(any(choices.length ? ".course .answer" : ".course .main"));
        }
    }
    return { found: [...found], verdicts: [...verdicts], solved: [...solved] };
}

async function assertAccessible(page) {
    await page.addScriptTag({ path: AXE });
    const { violations } = await page.evaluate(() => globalThis.axe.run());
    assert.deepEqual(violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`), []);
}

test("the lessons and all levels fit on a phone, can be won with buttons, and no word comes before its explanation", SLOW, async () => {
    const folder = new URL("../../assets/course/", import.meta.url);
    const read = (name) => readFile(new URL(name, folder), "utf8");
    const names = (await readdir(folder)).filter((name) => !name.startsWith("."));
    const files = await Promise.all(names.map(read));
    const puzzles = files.map((text) => /title: "(.*?)".*solution: "(.*?)"/s.exec(text)?.slice(1));
    const solutions = Object.fromEntries(puzzles.filter(Boolean));
    const words = await read("words.ron");
    const glossary = [...words.matchAll(/name: (".*?")(?:, forms: \[(.*?)\])?/g)].map(([, ...forms]) =>
        JSON.parse(`[${forms.filter(Boolean)}]`),
    );
    const jargon = ["node", "matchIndex", "AppendEntries", "RequestVote", "propose", "quorum", "ack"];
    const person = await open("", PHONE);
    await person.page.getByRole("button", { name: "Learn Raft from nothing" }).click();
    await person.page.getByRole("heading", { name: "A new leader" }).waitFor();
    const { found, verdicts, solved } = await person.page.evaluate(play, [[...glossary, jargon], solutions]);
    assert.deepEqual(found, []);
    assert.deepEqual(solved.sort(), Object.keys(solutions).sort());
    assert.ok(verdicts.includes("right") && verdicts.includes("wrong"));
    await person.page.getByRole("dialog", { name: "Your rules: 14 of 14" }).getByRole("link").waitFor();
    await assertAccessible(person.page);
    await person.leaves();
});

test("the course follows the keyboard, and the address follows the course", async () => {
    const person = await open("#learn=1.2", { reducedMotion: "reduce", viewport: { width: 390, height: 664 } });
    const { page } = person;
    const hasFocus = () => page.evaluate(() => Boolean(document.activeElement.closest(".course")));
    await person.press("Shift");
    await page.getByRole("button", { name: "client" }).press("Enter");
    await page.getByRole("dialog", { name: "Words" }).getByText("A program that asks").waitFor();
    await (await person.press("Escape")).frame();
    assert.ok(await hasFocus());
    await page.getByRole("button", { name: "Write x=2" }).press("Space");
    await page.getByRole("button", { name: "Next" }).press("Enter");
    await person.frame();
    assert.ok(await hasFocus());
    // A second Enter must not choose an answer.
    await (await person.press("Enter")).frame();
    assert.match(page.url(), /#learn=core-majority\.at-follower$/);
    await page.reload();
    await page.locator(".course").getByText("What does S2 do").waitFor();
    await assertAccessible(page);
    await page.getByRole("button", { name: "Map" }).click();
    await page.getByRole("button", { name: "Logs that differ" }).click();
    await page.waitForURL(/#learn=repair\.puzzle$/);
    await person.leaves();
});

test("on a laptop, the lesson is the largest text, and its button is next to it", SLOW, async () => {
    for (const [place, keys, lesson, button] of [
        ["core.crash", [], "Raft lets one server decide", "Crash S1"],
        ["core-check.check", [], "The message also gives the index", "Yes"],
        ["core-check.check", ["1"], "So S1 refuses", "Next"],
        ["majority", ["p", "n", "c"], "x=2 got “ok”, but", "Switch the rule on"],
    ]) {
        const person = await open(`#learn=${place}`, { ...LAPTOP, reducedMotion: "reduce" });
        const { page } = await person.press(...keys);
        const headline = page.getByRole("heading", { level: 1, name: lesson });
        const [text, next] = [await headline.boundingBox(), await page.getByRole("button", { name: button, exact: true }).boundingBox()];
        assert.ok(next.x - text.x - text.width < 60 && Math.abs(next.y - text.y) < 60, place);

        const sizes = await page.locator("#cluster :not(svg *)").evaluateAll((all) =>
            all.filter((element) => element.checkVisibility()).map((element) => parseFloat(getComputedStyle(element).fontSize)),
        );
        assert.equal(await headline.evaluate((element) => parseFloat(getComputedStyle(element).fontSize)), Math.max(...sizes));
        await person.leaves();
    }
});

test("a verb that is pressed during a turn acts as it would after the turn", SLOW, async () => {
    const person = await open("#learn=reads");
    const { page } = await person.press("p", "2", "g", "t");
    assert.notEqual((await person.stage()).servers[1].role, "leader");

    await page.getByRole("button", { name: "Write" }).click();
    await (await person.press("1")).until(({ course }) => !course.next);
    await page.getByRole("button", { name: "Read" }).click();
    await page.getByRole("heading", { name: "★ You won in 4 moves" }).waitFor();
    await person.leaves();
});

test("a screen reader is told of a win", async () => {
    const person = await open("#learn=majority", { reducedMotion: "reduce" });
    // A region that is replaced together with its text is not read out.
    const region = await person.page.locator("#news").elementHandle();
    await (await person.press("p", "n", "c")).until(({ course }) => course.level.won);
    await person.frame();
    assert.match(await region.evaluate((element) => element.isConnected && element.textContent), /You won in 3 moves.*x=2 got “ok”, but/);
    await person.leaves();
});

test("a screen reader is told of a move in a level", async () => {
    const person = await open("#learn=majority", { reducedMotion: "reduce" });
    await (await person.press("p")).frame();
    assert.match(await person.page.locator("#news").textContent(), /Partition, group of S1/);
    await person.leaves();
});

test("a click reaches a server that has just begun to glide away", async () => {
    const person = await open("#learn=who-may-win", LAPTOP);
    const { page } = person;
    const centre = async () => {
        const { x, y, width, height } = await page.locator('.board [data-server="2"]').first().boundingBox();
        return [x + width / 2, y + height / 2];
    };
    await (await person.press("3")).frame();
    const before = await centre();

    // The clock stands still near the end of the glide, however slow this machine is.
    await page.evaluate(() => {
        window.now = performance.now();
        performance.now = () => window.now;
    });
    await (await person.press("p")).frame();
    await page.evaluate(() => (window.now += 400));
    await person.frame();
    const after = await centre();
    assert.ok(Math.hypot(after[0] - before[0], after[1] - before[1]) > 100, `${before} ${after}`);

    await page.mouse.click(...before);
    assert.equal((await person.stage()).selected[0], 2);
    await person.leaves();
});

test("a double tap acts once", async () => {
    const person = await open("#without=up-to-date-check");
    await person.press("Enter");
    await person.page.getByRole("button", { name: "Next" }).click({ clickCount: 3 });
    await person.frame();
    assert.equal((await person.stage()).course.step[0], 3);
    await person.leaves();
});

test("the level about a vote shows that vote, also after Undo", SLOW, async () => {
    const person = await open("#learn=disk", { reducedMotion: "reduce" });
    const { page } = person;
    const votes = () => page.locator(".board text", { hasText: "voted for" }).allTextContents();
    await (await person.press("g")).frame();
    assert.deepEqual(await votes(), ["voted for S1, saving…"]);
    await (await person.press("3", "C")).frame();
    assert.deepEqual(await votes(), []);
    await page.getByRole("button", { name: "Undo" }).click();
    await person.frame();
    assert.deepEqual(await votes(), ["voted for S1, saving…"]);
    await assertAccessible(page);

    await person.press("C", "r", "2", "g");
    await page.getByRole("heading", { name: "One term has two leaders" }).waitFor();
    await assertAccessible(page);
    await person.leaves();
});

test("a phone names the message that a level is about", SLOW, async () => {
    for (const [level, keys, label] of [["log", [], "x=2 stuck"], ["one-vote", ["g"], "no-op"], ["figure-8", ["2", "r"], "no-op"]]) {
        const person = await open(`#learn=${level}`, { ...PHONE, reducedMotion: "reduce" });
        await (await person.press(...keys)).until(({ course }) => !course.next);
        await person.frame();
        const labels = await person.page.locator(".board text[transform]").allTextContents();
        assert.ok(labels.includes(label), `${level}: ${labels}`);
        await person.leaves();
    }
});

test("the words begin at their top, also after the end of the map", async () => {
    const person = await open("#learn=membership", PHONE);
    const scrolled = () => person.page.locator(".lists .choices").evaluate((list) => list.scrollTop);
    await (await person.press("o")).frame();
    assert.ok((await scrolled()) > 0);

    await (await person.press("w")).frame();
    assert.equal(await scrolled(), 0);
    await person.leaves();
});

test("a name that is typed at once goes into the field of a task", async () => {
    const person = await open("#task=two-down");
    await person.frame();
    await person.page.keyboard.type("Francis");
    assert.equal(await person.page.getByRole("textbox", { name: "Your name" }).inputValue(), "Francis");
    assert.ok((await person.stage()).servers.every(({ role }) => role !== "crashed"));
    await person.leaves();
});

test("a level tells a move, and its Story names the write that a win loses", async () => {
    const person = await open("#learn=figure-8", { ...LAPTOP, reducedMotion: "reduce" });
    const { page } = await person.press("2", "r");
    await page.locator(".course").getByText("your next move comes before").waitFor();

    await person.press("1", "p", "3", "r", "g");
    await page.getByRole("heading", { name: "x=2 got “ok”, but" }).waitFor();
    assert.match(await page.locator(".side").innerText(), /S1 commits.*x=2/s);
    await person.leaves();
});
