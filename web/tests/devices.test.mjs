// Small windows, zoom, other keyboards, reduced motion, translation and screen readers.

import assert from "node:assert/strict";
import { test } from "node:test";

import { SLOW, open, sample } from "./browser.mjs";

const TOUCH = { hasTouch: true, isMobile: true };
const focused = ({ page }) => page.evaluate(() => document.activeElement.ariaLabel ?? document.activeElement.textContent);

/** Returns the names of the buttons that no scrolling brings under a finger. */
const covered = (page, selector) =>
    page.locator(`${selector} button:visible`).evaluateAll((buttons) =>
        buttons
            .filter((button) => {
                button.scrollIntoView({ block: "center" });
                const { x, y, width, height } = button.getBoundingClientRect();
                return [0.15, 0.85].some((share) => !button.contains(document.elementFromPoint(x + width * share, y + height * share)));
            })
            .map(({ textContent }) => textContent),
    );

for (const [device, options, sizes] of [
    ["laptop", {}, [[1366, 650], [1280, 560], [1024, 600], [911, 433], [683, 325]]],
    ["phone", TOUCH, [[390, 664], [320, 450], [360, 560], [412, 820], [844, 340], [568, 260], [768, 950]]],
]) {
    test(`on a ${device}, no button is covered`, async () => {
        const person = await open("#scene=stale-read&note=4", options);
        const { page } = person;
        for (const [width, height] of sample(sizes)) {
            const size = `${width} × ${height}`;
            await page.setViewportSize({ width, height });
            await person.frame();
            assert.deepEqual(await covered(page, ":is(#cluster > header, .note, footer)"), [], size);
            for (const [key, selector] of [["1", ".details"], ["b", ".more"], ["o", ".dialog"], ["L", ".dialog"]]) {
                await (await person.press(key)).frame();
                assert.deepEqual(await covered(page, selector), [], `${size}, ${key}`);
                await (await person.press("Escape")).frame();
            }
        }
        await person.leaves();
    });
}

test("zoom enlarges the letters", async () => {
    const person = await open("#scene=figure-7", { viewport: { width: 1920, height: 960 } });
    const { page } = person;
    const letters = () =>
        page.evaluate(() =>
            [".note", ".play", "[data-name=termHead]"].map(
                (selector) => Number.parseFloat(getComputedStyle(document.querySelector(selector)).fontSize) * devicePixelRatio,
            ),
        );
    await person.frame();
    const before = await letters();
    const browser = await page.context().newCDPSession(page);
    await browser.send("Emulation.setDeviceMetricsOverride", { width: 1280, height: 640, deviceScaleFactor: 1.5, mobile: false });
    await (await person.frame()).frame();
    (await letters()).forEach((size, place) => assert.ok(size > before[place] * 1.45, `${before[place]} to ${size}`));
    const wheel = (logs) => logs.dispatchEvent(new WheelEvent("wheel", { ctrlKey: true, deltaY: -1, cancelable: true }));
    assert.ok(await page.locator("#text .screen").evaluate(wheel));
    await person.leaves();
});

test("on a tablet with a keyboard, text goes to the text field", SLOW, async () => {
    const person = await open("#scene=figure-8", { ...TOUCH, viewport: { width: 1024, height: 768 } });
    const { page } = person;
    const openers = [
        () => person.press(":").then(() => person.frame()),
        () => page.getByRole("button", { name: "Scenes" }).tap().then(() => person.frame()),
        () => page.getByRole("button", { name: "Share" }).focus().then(() => person.press("s")),
    ];
    for (const opens of openers) {
        await opens();
        await page.keyboard.type("answer 2 no commit z[");
        await person.frame();
        assert.match((await person.stage()).open?.dialog.input ?? "", /answer 2 no commit z\[$/);
        await person.press("Escape");
    }
    await person.leaves();
});

test("keys work on Russian, Greek, French and German keyboards", async () => {
    const person = await open("#scene=figure-8");
    const press = async (key, code, more) => {
        await person.page.locator("body").dispatchEvent("keydown", { key, code, ...more });
        await person.frame();
        return person.stage();
    };
    assert.equal((await press("é", "Digit2")).selected[0], 2);
    assert.equal((await press("Dead", "KeyC")).servers[1].role, "follower");
    assert.equal((await press("ç", "KeyC", { altKey: true })).servers[1].role, "follower");
    assert.equal((await press("c", "KeyC", { ctrlKey: true, altKey: true })).servers[1].role, "follower");
    assert.equal((await press("с", "KeyC")).servers[1].role, "crashed");
    assert.notEqual((await press("ρ", "KeyR")).servers[1].role, "crashed");
    assert.notEqual((await press("-", "Digit6")).speed, "auto");
    for (const modifiers of [{ ctrlKey: true, altKey: true }, { altKey: true }]) {
        const { open } = await press("|", "Backslash");
        assert.notDeepEqual((await press("|", "Digit7", modifiers)).open, open);
        await press("Escape", "Escape");
    }
    await press("м", "KeyV");
    await press("Ж", "Semicolon", { shiftKey: true });
    await person.page.locator(".typing").dispatchEvent("keydown", { key: "я", code: "KeyZ" });
    await person.page.locator(".typing").dispatchEvent("keydown", { key: "@", code: "KeyQ", ctrlKey: true, altKey: true });
    await person.sees("я@");
    await person.leaves();
});

test("with reduced motion, a lecture stops where it always stops", async () => {
    const person = await open("#lecture=election&from=1.2", { reducedMotion: "reduce" });
    // The second press skips to the stop.
    await person.lab((lab) => [1, 2].map(() => lab.key("PageDown", false, false, false)));
    const stop = await person.stage();
    await person.follows("#lecture=election&from=1.2");
    await person.page.clock.install();
    await person.press("PageDown");
    for (let steps = 0; steps < 30 && (await person.stage()).note.nextTurn === "skip"; steps += 1) {
        await person.page.clock.fastForward(2_600);
        await person.page.clock.runFor(50);
    }
    await person.page.clock.runFor(6_000);
    const { now, runs, note } = await person.stage();
    assert.deepEqual([now, runs, note], [stop.now, false, stop.note]);
    await person.leaves();
});

test("the browser's translation stays", async () => {
    const person = await open("#scene=figure-8");
    const { page } = person;
    await person.press("1", "o");
    await person.frame();
    // This is what Chrome does.
    const count = await page.evaluate(() => {
        const walker = document.createTreeWalker(document.getElementById("cluster"), NodeFilter.SHOW_TEXT);
        const texts = [];
        while (walker.nextNode()) {
            texts.push(walker.currentNode);
        }
        for (const text of texts.filter(({ data, parentElement }) => /\w/.test(data) && !parentElement.closest("svg"))) {
            text.replaceWith(Object.assign(document.createElement("font"), { textContent: `übersetzt ${text.data}` }));
        }
        document.querySelector(".play").ariaLabel = "Start";
        return document.querySelectorAll("font").length;
    });
    await (await person.lab(() => {}), person.frame());
    assert.equal(await page.locator("font").count(), count);
    assert.equal(await page.locator(".play").getAttribute("aria-label"), "Start");
    await (await person.press("ArrowDown")).frame();
    assert.equal(await page.locator(".dialog .choices button:not(:has(font))").count(), 0);
    await person.leaves();
});

test("the focus stays where the user is", async () => {
    const person = await open("#scene=figure-8");
    const { page } = person;
    const pressOn = async (name, key = "Enter") => {
        await person.press("Shift");
        await page.getByRole("button", { name }).first().press(key);
        await person.frame();
    };
    await pressOn("Answer");
    assert.equal(await focused(person), "Next ›");
    await pressOn("Scenes");
    await (await person.press("Escape")).frame();
    assert.equal(await focused(person), "Scenes");
    await pressOn(/^S2, /);
    await pressOn("Crash");
    assert.match(await focused(person), /^Crash/);
    assert.equal((await person.stage()).servers[1].role, "crashed");
    await page.getByRole("button", { name: /^S2, / }).focus();
    await page.getByRole("button", { name: "Close" }).press("Enter");
    await person.frame();
    assert.ok(await page.evaluate(() => document.activeElement !== document.body));
    await person.lab((lab) => lab.command("run"));
    await page.locator(".rows button", { hasText: "You crash S2" }).first().focus();
    const line = await focused(person);
    await person.lab((lab) => ["pause", "isolate 3"].forEach((words) => lab.command(words)));
    await person.frame();
    assert.equal(await focused(person), line);
    await page.getByRole("slider", { name: "Time" }).press("ArrowLeft");
    assert.equal(await focused(person), "Time");
    await person.leaves();
});

test("a screen reader gets the logs as a table, without the answer to a question", async () => {
    const person = await open("#scene=figure-8");
    const table = person.page.getByRole("table", { name: "Logs" });
    const cells = () => table.getByRole("row", { name: /^S5/ }).getByRole("cell").allTextContents();
    await table.waitFor();
    assert.deepEqual(await cells(), ["no-op, term 1", "x=3, term 3", "none"]);
    await (await person.press("PageDown")).frame();
    assert.equal((await cells())[0], "no-op, term 1, committed");
    await person.leaves();
});
