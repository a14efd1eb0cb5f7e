// Work on the page survives reloads, other scenes and other tabs.

import assert from "node:assert/strict";
import { test } from "node:test";

import { SLOW, open, visit } from "./browser.mjs";

const run = (person, ...lines) => person.lab((lab, lines) => lines.map((line) => lab.command(line)), lines);
const hash = (person) => person.lab((lab) => lab.traceHash());
const stored = async ({ page }, name) =>
    (await page.waitForFunction((name) => localStorage.getItem(`raft-play/saves/${name}`), name)).jsonValue();

test("two reloads keep the cluster and its past", async () => {
    const person = await open("#seed=42");
    await person.until(({ servers }) => servers.some(({ role }) => role === "leader"));
    await run(person, "pause");
    const before = await hash(person);
    await run(person, "crash 2");
    const after = await hash(person);
    await person.reloads();
    await person.reloads();
    assert.equal(await hash(person), after);
    await run(person, "undo");
    assert.equal(await hash(person), before);
    await person.leaves();
});

test("the address follows the scene, and Back returns to the work", async () => {
    const person = await open("#scene=figure-8");
    await run(person, "crash 2");
    const left = await hash(person);
    await run(person, "open figure-7");
    assert.match(person.page.url(), /#scene=figure-7$/);
    await person.page.goBack();
    await person.until(({ title }) => title === "Figure 8");
    assert.equal(await hash(person), left);
    await person.page.goForward();
    await person.until(({ title }) => title === "Figure 7");
    await person.leaves();
});

test("the messages of the page name no keys that a phone lacks", async () => {
    const person = await open("#scene=figure-8");
    await run(person, "crash 2", "undo", "crash 3");
    const { toast } = await person.stage();
    assert.match(toast[0], /^You changed the past[^:]*$/);
    await person.leaves();
});

test("a lecture does not lose the homework", async () => {
    const person = await open("");
    await run(person, "open task two-down", "answer 2 it waits", "lecture 15-minutes");
    assert.match(await stored(person, "unfinished-two-down"), /it waits/);
    assert.match(person.page.url(), /#lecture=15-minutes/);
    await person.leaves();
});

test("an untouched tab leaves the automatic save alone", SLOW, async () => {
    const person = await open("#scene=figure-8");
    await run(person, "crash 2");
    const last = await stored(person, "last");
    assert.match(last, /Crash\(2\)/);
    const other = await visit(person.page.context(), "");
    await other.reloads();
    assert.equal(await stored(other, "last"), last);
    await person.leaves();
});

test("a full storage is reported at once", async () => {
    const person = await open("#scene=figure-8");
    await person.page.evaluate(() => {
        Storage.prototype.setItem = () => {
            throw new Error("full");
        };
    });
    await run(person, "crash 2");
    await person.page.getByText("not saved automatically").first().waitFor();
    await person.leaves();
});
