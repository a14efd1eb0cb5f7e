// The text screen in a browser, in the order in which a person tries it.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";

import { DIST, SLOW, open, visit } from "./browser.mjs";

test("a leader is elected, stores a value, crashes, and is back after a rewind", async () => {
    const person = await open("#seed=42&view=text");
    await person.sees("S5");
    await person.sees(/S\d leads/);
    await person.press("n");
    await person.sees("x=1");
    await person.press("c");
    await person.sees("You crash");
    await person.press("u");
    await person.sees("before: ");
    await person.leaves();
});

test("a paused page does nothing", async () => {
    const person = await open("#seed=1&view=text");
    await person.sees("S5");
    await person.press("Space");
    await person.sees("PAUSED");
    await person.lab((lab) => {
        globalThis.ticks = 0;
        const tick = lab.tick;
        lab.tick = function (now) {
            globalThis.ticks += 1;
            return tick.call(lab, now);
        };
    });
    // Messages of the screen disappear after some seconds.
    await person.page.waitForTimeout(5_000);
    const before = await person.page.evaluate(() => globalThis.ticks);
    await person.page.waitForTimeout(2_000);
    assert.equal(await person.page.evaluate(() => globalThis.ticks), before);
    // The counter works: a running page ticks.
    await person.press("Space");
    await person.page.waitForFunction((before) => globalThis.ticks > before, before);
    await person.leaves();
});

test("a link opens a scene, and another link the moment on the screen", async () => {
    const person = await open("#scene=figure-8&view=text");
    await person.sees("Why? Predict.");
    await person.press("Space");
    await person.sees(/\n.*S\d/);
    await person.press("Space");
    await person.sees("PAUSED");
    await person.press("y");
    await person.page.waitForSelector("#says:text('Link copied')");
    const link = await person.page.evaluate(() => navigator.clipboard.readText());
    assert.match(link, /#share=rp1\./);
    const moment = (lab) => lab.traceHash();
    const friend = await visit(person.page.context(), `${link}&view=text`);
    await friend.sees("PAUSED");
    assert.equal(await friend.lab(moment), await person.lab(moment));
    await person.leaves();
});

test("a wrong link starts a new cluster, and the page says why", async () => {
    const person = await open("#share=rp1.broken&view=text");
    await person.page.waitForSelector("#says:text('share code')");
    await person.sees("S5");
    await person.leaves();
});

test("saves stay in the browser, and go to files and back", SLOW, async () => {
    const person = await open("#seed=7&view=text");
    await person.sees(/S\d leads/);
    await person.press("Space");
    await person.command("save mine");
    await person.sees("Saved as mine");
    const downloads = person.page.waitForEvent("download");
    await person.command("save mine.ron");
    const download = await downloads;
    assert.equal(download.suggestedFilename(), "mine.ron");
    const file = await download.path();
    assert.match(await readFile(file, "utf8"), /nodes:/);

    const later = await visit(person.page.context(), "#seed=8&view=text");
    await later.command("open mine");
    await later.sees("Opened");
    const files = later.page.waitForEvent("filechooser");
    await later.command("open file");
    await (await files).setFiles({ name: "other.ron", mimeType: "", buffer: await readFile(file) });
    const title = (lab) => JSON.parse(lab.view()).title;
    while ((await later.lab(title)) !== "other.ron") {
        await later.page.waitForTimeout(100);
    }
    await person.leaves();
});

test("a save can have the name `file`, and the menu still offers the files of the computer", SLOW, async () => {
    const person = await open("#seed=7&view=text");
    await person.command("save file");
    await person.sees("Saved");

    const later = await visit(person.page.context(), "#seed=8&view=text");
    await later.command("open file");
    await later.sees("Opened");
    const files = later.page.waitForEvent("filechooser");
    await later.command("open (file)");
    await files;
    await person.leaves();
});

test("a finger on the key bar presses the key", async () => {
    const person = await open("#seed=3&view=text", { hasTouch: true, viewport: { width: 1024, height: 768 } });
    await person.sees("pause");
    await person.page.locator("#text .screen > div:last-child span", { hasText: "Space" }).first().tap();
    await person.sees("PAUSED");
    await person.leaves();
});

test("a finger goes to the text screen and back to the picture", async () => {
    const person = await open("#seed=3", { hasTouch: true, isMobile: true, viewport: { width: 390, height: 844 } });
    await person.chooses("Text screen");
    await person.sees("S5");
    await person.page.getByRole("button", { name: "Picture" }).tap();
    await person.page.getByRole("button", { name: /^S1, / }).waitFor();
    await person.leaves();
});

test("no action is offered that a page can't perform", async () => {
    const person = await open("#seed=3&view=text");
    await person.sees("? help");
    assert.doesNotMatch(await person.screen(), /quit/);
    await person.press("?");
    await person.sees("Esc closes");
    assert.doesNotMatch(await person.screen(), /quit|F5/);
    await person.leaves();
});

test("the single file opens from a disk", async () => {
    const person = await open(`${pathToFileURL(join(DIST, "raft-play.html"))}#seed=5&view=text`);
    await person.sees(/S\d leads/);
    await person.leaves();
});
