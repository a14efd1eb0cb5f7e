// “Share” and “Save” take what is shown, and homework has no traps.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { pathToFileURL } from "node:url";

import { DIST, LAPTOP, SLOW, drop, open, site, visit } from "./browser.mjs";

async function linkOf(person) {
    await person.page.evaluate(() => navigator.clipboard.writeText(""));
    await person.page.mouse.move(5, 5);
    await person.clicks("Share");
    await person.page.getByText("Link copied").first().waitFor();
    return person.page.evaluate(() => navigator.clipboard.readText());
}

/** Lets “Why?” show an earlier step, and returns its time. */
async function explainsPast(person) {
    await person.lab((lab) => ["end", "why"].map((line) => lab.command(line)));
    await (await person.press("ArrowUp", "ArrowUp")).frame();
    const { now, end } = await person.stage();
    assert.ok(now < end);
    return now;
}

test("“Share” and “Save” take the moment that “Why?” shows", SLOW, async () => {
    const person = await open("#nodes=3&seed=42", LAPTOP);
    await person.runs(1000, "write x=1", 500);
    const shared = await explainsPast(person);
    const student = await visit(person.page.context(), await linkOf(person));
    assert.equal((await student.stage()).now, shared);

    const saved = await explainsPast(person);
    await person.chooses("Save …");
    await person.page.getByRole("dialog").getByRole("textbox").fill("mine");
    await person.clicks("OK");
    assert.equal((await (await student.follows("#scene=mine")).stage()).now, saved);
    await person.leaves();
});

test("an included lecture or scene is shared by its address", SLOW, async () => {
    const person = await open("#seed=1", LAPTOP);
    for (const address of ["#lecture=raft-basics&from=18.1", "#lecture=15-minutes&from=2.1", "#scene=figure-8", "#scene=figure-8&note=3"]) {
        assert.equal(await linkOf(await person.follows(address)), site + address);
    }
    assert.match(await linkOf(await person.runs("crash 2")), /#share=/);
    await person.leaves();
});

test("a page on a disk says what students can open", async () => {
    const person = await open(`${pathToFileURL(DIST)}/raft-play.html#scene=figure-8`, LAPTOP);
    await person.clicks("Share");
    await person.page.locator("#says", { hasText: /only on this computer.*web server/ }).waitFor();
    await person.leaves();
});

test("a save with the name of a scene stays beside it, and can be deleted with an undo", SLOW, async () => {
    const person = await open("#nodes=7&seed=42", LAPTOP);
    await person.runs(1000, "save election");
    await person.follows("#scene=election");
    assert.notEqual((await person.stage()).servers.length, 7);

    await person.clicks("Scenes");
    await person.clicks("Delete election (yours)");
    assert.equal(await person.page.getByRole("button", { name: /^election \(yours\)/ }).count(), 0);
    await person.clicks("Undo deleting election (yours)");
    await person.clicks(/^election \(yours\)/);
    assert.equal((await (await person.reloads()).stage()).servers.length, 7);
    await person.leaves();
});

test("“Write” asks for the value that a goal needs", async () => {
    const person = await open("#task=two-down&student=Ada", LAPTOP);
    await (await person.runs(1000)).clicks("Write");
    assert.match((await person.stage()).task.used, / 0 of 8 commands/);
    assert.match(await person.page.getByRole("dialog").innerText(), /Goal: .*x=\d/);

    await person.page.getByRole("dialog").getByRole("textbox").fill("x=7");
    await person.clicks("OK");
    assert.match((await person.stage()).task.used, / 1 of 8 commands/);
    await person.leaves();
});

/** Solves `two-down`, and returns the student. */
async function solvesTask() {
    const person = await open("#task=two-down&student=Ada", LAPTOP);
    const [, value, one, other] = /x=(\d) .* S(\d) and S(\d)/.exec((await person.stage()).task.goals[0][0]);
    await person.runs(`crash ${one}`, `crash ${other}`, 2000, `write x=${value}`, 500, `restart ${one}`, `restart ${other}`, 2000, "answer 1 4", "answer 2 It waits.");
    await person.page.getByText("3 of 3 goals met").waitFor();
    return person;
}

async function handsIn(person) {
    const downloads = person.page.waitForEvent("download");
    await person.clicks("Hand in");
    return (await downloads).path();
}

test("“Hand in” from the past asks first, and the file from the end passes", async () => {
    const person = await solvesTask();
    let downloadCount = 0;
    person.page.on("download", () => (downloadCount += 1));
    await (await person.runs("go 1")).clicks("Hand in");
    await person.page.getByRole("region", { name: "Task" }).getByText("This is the past").waitFor();

    await person.clicks("Go to the end");
    const options = ["grade", "two-down", await handsIn(person)];
    const { status, stdout, stderr } = spawnSync(process.env.RAFT_PLAY ?? "raft-play", options, { encoding: "utf8" });
    assert.equal(status, 0, stdout + stderr);
    assert.equal(downloadCount, 1);
    await person.leaves();
});

test("a student opens the file that she has handed in", SLOW, async () => {
    const person = await solvesTask();
    const { task } = await person.stage();
    const text = await readFile(await handsIn(person), "utf8");

    const later = await open("#seed=1", LAPTOP);
    await drop(later, [task.file, text]);
    await later.page.getByText("3 of 3 goals met").waitFor();
    assert.deepEqual((await later.stage()).task, task);
    await (await later.reloads()).page.getByText("3 of 3 goals met").waitFor();
    await person.leaves();
    await later.leaves();
});
