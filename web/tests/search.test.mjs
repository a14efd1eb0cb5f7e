// The search, in each field of the page.

import assert from "node:assert/strict";
import { test } from "node:test";

import { LAPTOP, PHONE, SLOW, open } from "./browser.mjs";

const resultsOf = ({ page }) => page.locator(".result:visible").allTextContents();

test("the help, the scenes and “More” give the same answers", SLOW, async () => {
    const person = await open("#seed=42", LAPTOP);
    const { page } = person;
    const lists = [];
    for (const opens of [() => person.press("?"), () => person.press("o"), () => page.getByRole("button", { name: "More" }).click()]) {
        await opens();
        await person.frame();
        await page.keyboard.type("lease");
        await person.press("Control+a");
        await page.keyboard.type("What is split brain?");
        lists.push(await resultsOf(await person.frame()));
        await (await person.press("Escape")).frame();
        assert.deepEqual(await resultsOf(person), []);
    }

    assert.match(lists[0][0], /only the leader with a majority/);
    assert.deepEqual(lists.slice(1), [lists[0], lists[0]]);
    await person.leaves();
});

test("a result opens its slide, and Back returns to the run", async () => {
    for (const device of [LAPTOP, PHONE]) {
        const person = await open("#seed=42", device);
        const { page } = person;
        await person.runs(1000, "crash 2", 100);
        await page.getByRole("button", { name: "More" }).click();
        await page.getByRole("searchbox").fill("no-op");
        await page.getByRole("button", { name: "The complete commit rule" }).click();
        await page.getByRole("heading", { name: "The complete commit rule" }).waitFor();
        assert.match(page.url(), /lecture=raft-basics&from=/);

        await page.goBack();
        await person.until(({ slide, servers }) => !slide && servers[1].role === "crashed");
        await person.leaves();
    }
});

test("a step that is looked up from the course keeps the learner's place", async () => {
    const person = await open("#learn=core-log.follower", LAPTOP);
    const { page } = person;
    const stored = () =>
        page.evaluate(() => Object.values(localStorage).filter((text) => text.includes("chapter:")).join());
    const before = await stored();
    assert.match(before, /core-log/);

    await person.press("/");
    await person.frame();
    await page.keyboard.type("Writes need a majority");
    await person.frame();
    await page.locator(".result:visible", { hasText: "Writes need a majority" }).first().click();
    await page.waitForURL((url) => !url.hash.includes("core-log"));
    assert.equal(await stored(), before);

    await page.goBack();
    await page.getByText("Why is its x still 1?").first().waitFor();
    await person.leaves();
});

test("looking up a word in “More” never switches a setting", SLOW, async () => {
    for (const word of ["quorum", "prevote", "checkq"]) {
        const person = await open("#seed=42", LAPTOP);
        const { page } = person;
        await page.getByRole("button", { name: "More" }).click();
        await page.getByRole("searchbox").fill(word);
        await person.frame();
        if (word === "quorum") {
            assert.match(await page.locator(".more .items > *").first().innerText(), /More than half of the voters/);
        }

        await person.press("Enter");
        const { extensions, brokenRules, slide } = await person.stage();
        assert.deepEqual([slide && word === "prevote" ? [] : extensions, brokenRules], [[], []], word);
        await person.leaves();
    }
});

test("the search names the words that it does not know", async () => {
    const person = await open("#seed=42", LAPTOP);
    await (await person.press("?")).frame();
    await person.page.keyboard.type("witness node");
    await person.page.getByText("Nothing mentions “witness”.").waitFor();
    await person.leaves();
});
