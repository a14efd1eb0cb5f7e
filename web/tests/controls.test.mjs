// Everything on the page can be done on the page, and nothing is cut off without a sign.

import assert from "node:assert/strict";
import { test } from "node:test";

import { LAPTOP, PHONE, SLOW, open } from "./browser.mjs";

const termsOf = async (person) => (await person.stage()).servers[0].log.map(({ term }) => term);

test("the editor and the button undo what `u` undoes", async () => {
    const person = await open("#logs=1+1/1/1", LAPTOP);
    await person.press("1", "e", "a", "a", "u");
    assert.deepEqual(await termsOf(person), [1, 1, 1]);
    await (await person.frame()).clicks("Undo");
    assert.deepEqual(await termsOf(person), [1, 1]);
    assert.ok(await person.page.getByRole("region", { name: "Edit the logs" }).isVisible());

    // The verdict about an edit goes with it.
    await person.follows("#logs=1+1+2/1/1+3");
    await (await person.chooses("Edit the logs")).clicks("Term +");
    const verdict = person.page.getByText("Raft can't reach this state.").filter({ visible: true }).first();
    await verdict.waitFor();
    await person.clicks("Undo");
    assert.ok(await person.page.locator(".verdict").isHidden());

    await person.follows("#nodes=3&seed=42");
    await person.runs(1000, "crash 2", "open figure-7");
    await person.clicks("Undo");
    assert.equal((await person.stage()).servers[1].role, "crashed");
    await person.leaves();
});

test("the picker of islands shows the partition, and has buttons of its own", async () => {
    const person = await open("#nodes=5&seed=42", LAPTOP);
    await person.runs(1000, "partition 1,2|3,4,5");
    await person.chooses("Move servers between groups");
    assert.deepEqual((await person.stage()).partition, [[1, 2], [3, 4, 5]]);
    assert.equal(await person.page.getByRole("button", { name: "Cut off" }).count(), 1);
    await person.leaves();
});

test("the picker cuts off the leader with a follower while time runs", async () => {
    const person = await open("#nodes=5&seed=42", LAPTOP);
    await person.runs(1000);
    await person.press("z", "Space");
    await person.chooses("Move servers between groups");
    await person.page.locator("[data-server='1']").click();
    await person.clicks("Apply");
    const { partition, runs } = await person.stage();
    assert.deepEqual([partition, runs], [[[1, 5], [2, 3, 4]], true]);
    await person.leaves();
});

test("the course has a search, also on a phone", async () => {
    const person = await open("#learn=core-log", PHONE);
    const dialog = person.page.getByRole("dialog");
    for (const opens of [() => person.press("/"), () => person.clicks("Search")]) {
        await opens();
        await dialog.getByRole("heading", { name: "Search" }).waitFor();
        assert.doesNotMatch(await dialog.innerText(), /run, pause/);
        await dialog.getByRole("textbox").fill("split brain");
        await dialog.getByText("only the leader with a majority").first().waitFor();
        await person.clicks("Close");
    }
    await person.leaves();
});

test("a long Story scrolls, and says when it leaves rows out", async () => {
    const person = await open("#nodes=3&seed=42", LAPTOP);
    const writes = (first, count) => Array.from({ length: count }, (_, place) => [`write x=${first + place}`, 100, "crash 1", 50, "restart 1", 200]).flat();
    await person.runs(1000, ...writes(1, 7));
    assert.ok((await person.page.locator(".story li").count()) > 20);
    assert.ok(await person.page.locator(".story .rows").evaluate((rows) => rows.scrollHeight > rows.clientHeight));
    await person.page.locator(".story").getByText(/wins term 1/).scrollIntoViewIfNeeded();

    await person.runs(...writes(8, 12));
    await person.page.getByText(/\d+ rows are left out/).waitFor();
    await person.leaves();
});

test("compared logs scroll on a phone", async () => {
    const person = await open("#nodes=3&seed=42", PHONE);
    await person.runs(1000, ...[1, 2, 3, 4, 5, 6, 7].flatMap((value) => [`write x=${value}`, 100]), "undo", "write x=9", 100);
    await person.lab((lab) => lab.command(`compare ${JSON.parse(lab.view()).otherBranch}`));
    const shownValues = async () => (await (await person.frame()).page.locator(".branches section > svg").allTextContents()).join();
    assert.doesNotMatch(await shownValues(), /x=1/);

    await (await person.clicks("Earlier entries")).clicks("Earlier entries");
    assert.match(await shownValues(), /x=1/);
    await person.leaves();
});

test("the speaker's window obeys arrows, survives a reload, and follows the page", SLOW, async () => {
    const person = await open("#lecture=raft-basics&from=3.1", LAPTOP);
    const opens = person.page.waitForEvent("popup");
    await person.page.mouse.move(5, 5);
    await person.chooses("Speaker notes");
    const notes = await opens;

    await notes.locator(".main").waitFor();
    const sizes = await notes.locator("body *").evaluateAll((all) => all.map((it) => [Number.parseFloat(getComputedStyle(it).fontSize), it.tagName]));
    const largest = Math.max(...sizes.map(([size]) => size));
    assert.deepEqual(new Set(sizes.filter(([size]) => size === largest).map(([, tag]) => tag)), new Set(["UL", "LI"]));

    await notes.reload();
    await notes.locator(".main").waitFor();
    await notes.keyboard.press("ArrowRight");
    await person.until(({ slide }) => slide.labels[0] !== "3.1");
    await notes.getByRole("heading", { name: /^0:0[3-9]/ }).waitFor();
    await person.reloads();
    await notes.getByText("The audience reads").waitFor();
    assert.doesNotMatch(await notes.locator("h1").innerText(), /^0:0[0-2]/);

    await person.follows("#scene=figure-8");
    await notes.getByText("S1 leads term 4").waitFor();
    await person.leaves();
});

test("Ctrl+P prints the slides, also while one plays", SLOW, async () => {
    const person = await open("#lecture=raft-basics&from=10.1", LAPTOP);
    await person.runs("speed 1/1000");
    await person.press("PageDown");
    await person.until(({ runs }) => runs);
    await person.press("Control+p");

    const printed = await person.page.locator("#printed").getAttribute("srcdoc");
    assert.match(printed, /The complete commit rule/);
    assert.match(printed, /#lecture=raft-basics/);
    await person.leaves();
});
