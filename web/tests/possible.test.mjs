// "Can this happen?": links to logs, the questions, the editor and the quiz.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

import { LAPTOP, PHONE, SLOW, open, sample } from "./browser.mjs";

const logsOf = async (person) => (await person.stage()).servers.map(({ log }) => log.map(({ term }) => term).join(" "));
const button = ({ page }, name) => page.getByRole("button", { name, exact: true });
const fragmentOf = ({ page }) => new URL(page.url()).hash;

/** Opens a link, and fails soon if something is missing. */
async function begin(address, options) {
    const person = await open(address, options);
    person.page.setDefaultTimeout(15_000);
    return person.frame();
}

async function press(person, ...names) {
    for (const name of names) {
        await button(person, name).click();
        await person.frame();
    }
}

/** Waits for a verdict, which must be whole and within the window. */
async function reads({ page }, words) {
    const verdict = page.getByRole("region", { name: "Answer" }).filter({ hasText: words });
    await verdict.waitFor();
    const isWhole = (element) => {
        const { top, bottom } = element.getBoundingClientRect();
        return top >= 0 && bottom <= innerHeight && element.scrollHeight <= element.clientHeight;
    };
    assert.ok(await verdict.evaluate(isWhole), `${words}`);
    assert.doesNotMatch(await verdict.textContent(), /`/);
}

test("links name logs, a question and a quiz", async () => {
    const source = await readFile(new URL("../page/address.js", import.meta.url), "utf8");
    const { readLink, writeLink } = await import(`data:text/javascript,${encodeURIComponent(source)}`);
    for (const [link, opens, options = {}] of [
        ["#logs=1+1+2/1/1+3", "logs=1 1 2/1/1 3"],
        ["#logs=1 1%202/1,3+t4+c2).", "logs=1 1 2/1,3 t4 c2"],
        ["#logs=1/1/-", "logs=1/1/-"],
        ["#logs=-/1/%E2%80%93.", "logs=-/1/-"],
        ["#logs=1/1&amp;possible=S2+leads+next.", "logs=1/1", { possible: "S2 leads next" }],
        ["#logs=1/-&possible=", "logs=1/-", { possible: "" }],
        ["#logs=1&possible", "logs=1", { possible: "" }],
        ["#quiz", "quiz="],
        ["#quiz=7.", "quiz=7"],
    ]) {
        const read = readLink(link);
        assert.deepEqual([read.opens, read.options, read.problems], [[opens], options, []], link);
    }
    for (const wrong of ["#logs", "#quiz=x", "#scene=figure-8&possible="]) {
        assert.equal(readLink(wrong).problems.length, 1, wrong);
    }
    const parts = [["logs", "1 2 t2 c1 / - t1"], ["possible", "S2 leads next"]];
    assert.equal(writeLink(parts), "#logs=1+2+t2+c1/-+t1&possible=S2+leads+next");
});

test("each link in the key of a sheet gives the key's answer", SLOW, async () => {
    const folder = await mkdtemp(join(tmpdir(), "sheet-"));
    execFileSync(process.env.RAFT_PLAY, ["quiz", "--seed", "7", "--sheet", join(folder, "exam.html")]);
    const key = await readFile(join(folder, "exam-key.html"), "utf8");
    await rm(folder, { recursive: true });
    const links = [...key.matchAll(/href="[^#]*(#[^"]*)">Open the (run|logs)/g)];
    assert.equal(links.length, 10);
    const person = await begin("#seed=1", PHONE);
    for (const [, link, kind] of links) {
        await person.follows(link.replaceAll("&amp;", "&"));
        await reads(person, kind === "run" ? /\? Yes/ : /\? Never/);
    }
    await person.leaves();
});

for (const [device, options] of sample([["laptop", LAPTOP], ["phone", PHONE]])) {
    test(`on a ${device}, one click asks about a server, an entry or the state`, async () => {
        const person = await begin("#logs=1+2+4/1+2/1+2/1/1+3", options);
        const { page } = person;
        await page.locator("[data-server='4']").click();
        // A frame must show the message before the search blocks the page.
        await page.evaluate(() => {
            const look = () => {
                window.wasTold ||= document.getElementById("says").textContent === "Searching…";
                requestAnimationFrame(look);
            };
            look();
        });
        await press(person, "Can it lead next?");
        await reads(person, /Can S4 be the next leader\? Never/);
        assert.ok(await page.evaluate(() => window.wasTold));
        await page.locator("[data-entry='1-1']").click();
        await press(person, "Can it be committed?");
        await reads(person, /entry 1 of term 1 be committed\? Yes/);
        await page.locator("[data-entry='2-2']").click();
        await press(person, "Can it be lost?");
        await reads(person, /entry 2 of term 2 disappear.*Yes/);
        await page.locator(".note [data-do=PgDn]").click();
        await person.until(({ now }) => now > 0);
        await person.follows("#logs=1+2/1/1");
        await person.chooses("Can this state occur?");
        await reads(person, /occur\? Yes/);
        assert.match(fragmentOf(person), /^#logs=1\+2\+t2\/[^%]*&possible$/);
        await person.leaves();
    });

    test(`on a ${device}, buttons edit the logs, and a reload keeps them`, async () => {
        const person = await begin("#logs=1+1/1/-", options);
        const { page } = person;
        await person.chooses("Edit the logs");
        await page.locator("[data-entry='1-2']").click();
        const place = await button(person, "Term +").boundingBox();
        await press(person, "Term +", "Term +");
        await reads(person, /can't reach/);
        assert.deepEqual(await button(person, "Term +").boundingBox(), place);
        await page.locator("[data-row='2']").click({ position: { x: 20, y: 10 } });
        await reads(person, /can't reach/);
        await press(person, "Term +", "Term +");
        await reads(person, /is possible/);
        await page.locator("[data-row='3']").click({ position: { x: 20, y: 10 } });
        await press(person, "Add entry", "Commit", "Add entry", "Term +", "Term −", "Delete");
        assert.deepEqual(await logsOf(person), ["1 3", "1", "1"]);
        assert.equal(fragmentOf(person), "#logs=1+3+t3/1+t3/1+t2+c1");
        await page.reload();
        await page.waitForSelector("html[data-ready]");
        assert.deepEqual(await logsOf(person), ["1 3", "1", "1"]);
        await press(await person.chooses("Edit the logs"), "Done");
        assert.equal((await person.stage()).open, null);
        await person.leaves();
    });
}

test("an edit after a long pause gets its own verdict", async () => {
    const person = await begin("#logs=1+1/1/1");
    await person.chooses("Edit the logs");
    await person.page.evaluate(() => {
        const now = performance.now.bind(performance);
        performance.now = () => now() + 70_000;
    });
    await press(person, "Term +");
    await reads(person, /can't reach/);
    await person.leaves();
});

test("the questions are not offered in a task, or while a note asks", SLOW, async () => {
    const person = await begin("#seed=1");
    const offers = person.page.locator("[data-ask], .more [data-do=e]");
    for (const [link, count] of [["#logs=1/1/1", 4], ["#task=two-down&student=Ada", 0], ["#scene=stale-read&note=3", 0]]) {
        await person.follows(link);
        await person.page.locator("[data-server='2']").click();
        await press(person, "More …");
        assert.equal(await offers.count(), count, link);
        await press(person, "More …");
    }
    await person.leaves();
});

test("the quiz has its seed in the address, and shows terms", SLOW, async () => {
    const person = await begin("#seed=7", PHONE);
    const { page } = person;
    await person.chooses("Scenes");
    await page.getByRole("dialog").getByRole("button", { name: /^Your own logs/ }).click();
    await page.getByRole("textbox").fill("logs 1 2 / 1 / -");
    await press(person, "OK");
    assert.deepEqual(await logsOf(person), ["1 2", "1", ""]);
    await person.chooses("Quiz");
    assert.equal(fragmentOf(person), `#quiz=g4-${(await person.stage()).course.quiz}`);
    await person.follows("#quiz=7");
    const logs = await logsOf(person);
    const term = page.locator("[data-name='1-1-1term']");
    assert.equal(await term.textContent(), "1");
    assert.ok(Number(await term.getAttribute("font-size")) >= 18);
    assert.equal(await page.locator("[data-name=client]").count(), 0);
    await page.locator(".course .answer").first().click();
    await page.reload();
    await page.waitForSelector("html[data-ready]");
    assert.deepEqual([fragmentOf(person), await logsOf(person)], ["#quiz=g1-7", logs]);
    await press(person, "Leave");
    assert.equal(fragmentOf(person), "");
    await person.leaves();
});

test("a link opens the story of a rule, and the menu gives all answers", async () => {
    const person = await open("#without=up-to-date-check");
    await person.page.locator(".course").getByText("This rule is off: A vote goes only to a candidate").waitFor();
    await person.follows("#logs=1+1/1/1+1");
    await person.chooses("What can happen?");
    await person.page.getByRole("region", { name: "Answer" }).getByText("S2 can't lead next").waitFor();
    await person.leaves();
});

test("typed commands run, and pasted logs keep their lines", async () => {
    const person = await open("#seed=42");
    const { page } = person;
    const begins = async (text) => {
        await page.keyboard.press(":");
        await page.locator(".dialog input").waitFor();
        await page.keyboard.type(text);
    };

    await person.runs("isolate 1", 10);
    await begins("heal");
    await page.keyboard.press("Enter");
    await person.until(({ cut }) => cut.length === 0);

    await page.evaluate(() => navigator.clipboard.writeText("5 6 7\r\n5\t8\r\n5 8\r\n"));
    await begins("logs ");
    await page.keyboard.press("ControlOrMeta+v");
    await page.keyboard.press("Enter");
    await person.until(({ servers }) => servers.length < 5);
    assert.deepEqual((await person.stage()).servers.map(({ lastIndex }) => lastIndex), [3, 2, 2]);
    await person.leaves();
});
