// Printed links, and what a browser has stored, show what they showed in their release.

import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { test } from "node:test";

import { newContext, open, sample, visit } from "./browser.mjs";

const RELEASED = new URL("../../tests/released/", import.meta.url);
/** Today's words for the same events. */
const REWORDED = {
    "S2 learns from S5 that entries 2–3 are committed": "S2 learns: 2 entries committed",
    "S1 learns: entry 1 is committed": "S1 learns: entry 1 (t2) committed",
};
const read = (path) => readFile(new URL(path, RELEASED), "utf8");
const MOVED = Object.entries(JSON.parse(await read("moved.json")));
/** Returns the words of the place that teaches the same point today. */
const today = (text) => MOVED.find(([old]) => text.startsWith(old))?.[1] ?? text;
/** A sample from the prompt has a command as `read x`, where the page shows :read x. */
const toOneLine = (text) => text.replace(/\s+/g, " ").replaceAll("`", "").replace(/(?<= ):(?=\w)/g, "");
const run = (person, lines) => person.lab((lab, lines) => lines.map((line) => lab.command(line)), lines);

/** Returns the files of all releases that match, each with what it must show. */
async function stored(pattern) {
    const isHidden = (path) => /(^|\/)\./.test(path);
    const paths = (await readdir(RELEASED, { recursive: true })).filter((path) => pattern.test(path) && !isHidden(path));
    assert.ok(paths.length);
    const both = async (path) => [path, await read(path), JSON.parse(await read(path.replace(/\..*/, ".json")))];
    return Promise.all(paths.map(both));
}

const BROWSER_SAMPLES = await stored(/browser\/.*\.storage\.json$/);

async function assertShows(person, shows, path) {
    const { servers } = await person.stage();
    assert.deepEqual(
        servers.map((server) => [server.id, server.role !== "crashed", server.currentTerm, server.votedFor, server.lastIndex, server.commitIndex]),
        shows.nodes.map((node) => [node.id, node.up, node.term, node.vote, node.last, node.commit]),
        path,
    );
}

/** Returns the shown step or note, as the release has stored it. */
async function textOf(person) {
    const { course, note } = await person.stage();
    if (course?.drill) {
        // The stored summary leaves out the terms.
        const { cards: [, message], question, choices } = course.drill;
        const fields = message.fields.map(({ name, value }) => `${name} ${value}`);
        return `${message.title}: ${fields.join(", ")}. ${question} ${choices[0]}`.replace(/\bterm \d+, /g, "");
    }

    const choices = (course?.choices ?? []).map((choice, at) => `${at + 1}) ${choice}`);
    const parts = course ? [...course.paragraphs.map(({ text }) => text), ...choices] : [note.text];
    return parts.join(" ").replace(/[*`]/g, "");
}

test("links open their step, their cluster and its past", async () => {
    const linksByFolder = Map.groupBy(await stored(/links\/.*\.txt$/), ([path]) => dirname(path));
    for (const [path, link, expected] of linksByFolder.values().flatMap((links) => sample(links))) {
        const person = await open(link.trim());
        if (expected.headline) {
            // The headline of a release was the latest event. Today it stands below the Story.
            await person.page.locator(".hint", { hasText: REWORDED[expected.headline] ?? expected.headline }).waitFor();
        }
        if (expected.text) {
            const text = toOneLine(await textOf(person));
            // The stored sentence is not always the first one, as in a quiz.
            assert.ok(text.includes(toOneLine(today(expected.text))), `${path}: ${text}`);
        }
        if (expected.after_1s) {
            // A new cluster has already begun to run.
            await run(person, ["pause", "home"]);
        }
        if (expected.shows) {
            await assertShows(person, expected.shows, path);
        }
        for (const step of expected.past ?? []) {
            await run(person, step.do);
            await assertShows(person, step.shows, path);
        }
        await person.leaves();
    }
});

/** Returns a browser that has the storage and the history of a sample. */
async function restoreBrowser(storage) {
    const context = await newContext();
    await context.addInitScript((storage) => {
        history.replaceState(storage.state, "");
        Object.assign(localStorage, storage.localStorage);
        Object.assign(sessionStorage, storage.sessionStorage);
    }, storage);
    return context;
}

/** Returns the words that the page shows. */
async function readPage(person) {
    await person.frame();
    return toOneLine(await person.page.locator("body").innerText());
}

test("a browser keeps its theme, and its place in a quiz, a level and a lecture", async () => {
    for (const [path, text, expected] of BROWSER_SAMPLES.filter(([, , expected]) => !expected.reload)) {
        const storage = JSON.parse(text);
        const person = await visit(await restoreBrowser(storage), storage.address);
        const shown = await readPage(person);
        for (const words of [today(expected.text), ...(expected.marks ?? [])]) {
            assert.ok(shown.includes(words), `${path}: no “${words}” in ${shown}`);
        }
        assert.equal(await person.page.locator("html").getAttribute("data-theme"), expected.theme ?? "light", path);
        await person.leaves();
    }
});

test("a place from a later release is ignored, and the address still opens", async () => {
    const storage = JSON.parse(await read("b45fcc47/browser/quiz.storage.json"));
    const [[key, place]] = Object.entries(storage.sessionStorage);
    storage.sessionStorage[key] = JSON.stringify({ version: 1000, details: JSON.parse(place).details });

    const person = await visit(await restoreBrowser(storage), storage.address);
    assert.match(await readPage(person), /Question 1\b/);
    await person.leaves();
});

test("a browser keeps its run, its saves and its place in the course", async () => {
    for (const [path, text, expected] of BROWSER_SAMPLES.filter(([, , expected]) => expected.reload)) {
        const storage = JSON.parse(text);
        const context = await restoreBrowser(storage);
        for (const { load, shows } of [{ shows: expected.reload }, ...expected.saves]) {
            const person = await visit(context, storage.address);
            await run(person, load ? [`open ${load}`] : []);
            await assertShows(person, shows, `${path}: ${load}`);
            await person.page.close();
        }
        const person = await visit(context, "#learn");
        assert.ok((await textOf(person)).startsWith(today(expected.course.text)), await textOf(person));
        const progress = await person.page.evaluate(() => localStorage.getItem("raft-play/course"));
        assert.ok(expected.course.finished.every((chapter) => progress.includes(`"${chapter}"`)), progress);
        const [, solved = ""] = progress.split("solved");
        assert.ok((expected.course.solved ?? []).every((chapter) => solved.includes(`"${chapter}"`)), progress);
        await person.leaves();
    }
});
