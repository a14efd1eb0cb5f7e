// An answer is about what was asked, and a result is seen before a question hides it.

import assert from "node:assert/strict";
import { test } from "node:test";

import { LAPTOP, SLOW, open } from "./browser.mjs";

const textOf = ({ page }, selector) => page.locator(selector).innerText();

test("the question of a link uses the names of its servers", SLOW, async () => {
    const logs = "S0:+1+2/S1:+1/S2:+1+2/S3:+1+2/S4:+1+2";
    const person = await open(`#logs=${logs}&possible=S0+leads+next`, LAPTOP);
    assert.match((await person.stage()).verdict?.headline ?? "", /S0 .* Yes/);

    await person.follows(`#logs=${logs}&possible=S1+leads+next`);
    assert.match((await person.stage()).verdict.headline, /S1 .* (Not now|Never)/);
    await person.leaves();
});

test("an unknown log gives no “Never” that another log refutes", async () => {
    const person = await open("#seed=1", LAPTOP);
    const ask = async () => {
        await person.lab((lab) => lab.command("possible S3 leads next"));
        return (await person.stage()).verdict.headline;
    };
    await person.lab((lab) => lab.command("logs 1 2 c2 / 1 2 / ?"));
    await person.reloads();
    assert.match(await ask(), /Yes/);

    // An edit of another server keeps the log unknown.
    await person.follows("#logs=1+2+c2/1+2/?");
    await person.press("1", "e", "End", "a", "Escape");
    assert.match(await ask(), /Yes/);
    await person.leaves();
});

test("the details of an entry agree with its picture", async () => {
    const person = await open("#nodes=3&seed=42", LAPTOP);
    await person.runs(1000, "write x=1", 500);
    for (const id of [1, 2, 3]) {
        await person.runs(`why ${id} 2`);
        assert.match(await textOf(person, ".details"), /S2 committed it at .* as the leader of term 1/);
        assert.doesNotMatch(await textOf(person, ".details"), /not on disk yet/);
    }
    await person.leaves();
});

test("quizzes and levels explain in sentences for a student", SLOW, async () => {
    const person = await open("#seed=1", LAPTOP);
    const levels = ["majority", "one-server", "elections", "partition", "who-may-win", "one-vote", "log"];
    for (const address of ["quiz=g4-1", "quiz=g4-3", ...levels.map((level) => `learn=${level}`)]) {
        await person.follows(`#${address}`);
        const texts = await person.lab((lab) => {
            const texts = [];
            for (let step = 0; step < 40; step += 1) {
                const { course, outcomes, now } = JSON.parse(lab.view());
                if (course.list) {
                    break;
                }
                texts.push(...course.paragraphs.map(({ text, forButtons }) => forButtons ?? text));
                texts.push(...outcomes.rows.map(({ sentence }) => sentence.map(({ text }) => text).join("")));
                lab.key(course.choices.length ? "1" : course.next ? "Enter" : "s", false, false, false);
                lab.runTo(now + 20_000);
            }
            return texts;
        });
        assert.ok(texts.length > 3, address);
        assert.deepEqual(texts.filter((text) => /Unknown|Set t\d|Script:|raft-play /.test(text)), [], address);
    }
    await person.leaves();
});

test("the map marks only what the student has done", async () => {
    const person = await open("#seed=1", LAPTOP);
    const finished = async () => {
        await person.press("o");
        const rows = (await person.stage()).course.list.rows;
        await person.press("Escape");
        return rows.map(([title]) => title).filter((title) => !title.startsWith("○"));
    };
    const skips = () => person.lab((lab) => lab.runTo(JSON.parse(lab.view()).now + 60_000));

    // The last step of a level, its solution, and the last step of a lesson.
    await person.follows("#learn=majority.same-attack");
    await skips();
    await person.follows("#learn=one-server");
    await person.press("s");
    await skips();
    await person.follows("#learn=core-safety.end");
    assert.deepEqual(await finished(), []);
    await person.leaves();
});

test("the commit of Figure 8 is seen before the next question", async () => {
    const person = await open("#scene=figure-8&note=5", LAPTOP);
    await person.press("Home", "h", "Space");
    const { note, shown, servers } = await person.until(({ runs }) => !runs);
    assert.deepEqual([note.number, shown.commits, servers[0].commitIndex], [5, true, 3]);
    assert.match(note.text, /x=2 is committed too/);

    await person.clicks("Next");
    assert.equal((await person.stage()).note.number, 6);
    await person.leaves();
});

test("turning back to a question hides its future", async () => {
    const person = await open("#scene=figure-8&note=4", LAPTOP);
    await (await person.press("PageUp", "PageUp")).frame();
    assert.match(await textOf(person, ".note"), /Can it win/);
    assert.doesNotMatch(await textOf(person, ".side"), /S5 wins/);
    assert.deepEqual((await person.stage()).outcomes.wins, []);
    await person.leaves();
});

test("a link to a note shows the cluster of that note", async () => {
    const person = await open("#scene=lost-vote&note=4", LAPTOP);
    const { note, servers } = await person.stage();
    assert.match(note.text, /two leaders/);
    assert.equal(servers.filter(({ role }) => role === "leader").length, 2);
    await person.leaves();
});

test("an error on the text screen keeps its colour after another address", async () => {
    const person = await open("#scene=figure-8&view=text", LAPTOP);
    const colourOfError = async () => {
        await person.lab((lab) => lab.command("crash 9"));
        const error = person.page.locator("#text span", { hasText: "There is no S9" });
        return error.evaluate((span) => [getComputedStyle(span).color, getComputedStyle(span).backgroundColor]);
    };
    const colour = await colourOfError();
    await person.follows("#scene=election&view=text");
    assert.deepEqual(await colourOfError(), colour);
    await person.leaves();
});
