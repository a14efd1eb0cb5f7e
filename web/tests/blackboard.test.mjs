// The blackboard: typed logs, and the marks of each decision.

import assert from "node:assert/strict";
import { test } from "node:test";

import { LAPTOP, PHONE, open } from "./browser.mjs";

const REPAIR = "#logs=figure-2/10+11+12/S0:+3/S1:+3+3+4/S2:+3+3+5+leader+t6";

const headlineOf = ({ page }) => page.locator("h1").textContent();
const marksOf = ({ page }) => page.$$eval("[data-mark]", (marks) => marks.map(({ dataset }) => dataset.mark).sort());

async function stepsTo(person, words) {
    const told = [];
    while (!told.at(-1)?.includes(words)) {
        assert.ok(told.length < 40, told.join("\n"));
        await person.press("ArrowDown");
        await person.until(({ runs }) => !runs);
        told.push(await headlineOf(await person.frame()));
    }
}

for (const [name, device] of Object.entries({ laptop: LAPTOP, phone: PHONE })) {
    test(`a refusal marks the two entries that are compared, on a ${name}`, async () => {
        const person = await open(REPAIR, { ...device, reducedMotion: "reduce" });
        await stepsTo(person, "S1 refuses");
        assert.deepEqual(await marksOf(person), ["2-12", "3-12"]);
        assert.match(await person.page.locator("[data-name=comparison]").textContent(), /4 ≠ 5$/);
        assert.equal(await person.page.locator("[data-name=pointerText]").textContent(), "nextIndex for S1 = 13");

        await (await person.press("Space")).frame();
        assert.deepEqual(await marksOf(person), []);
        await person.leaves();
    });
}

test("a typed command means the server with that name", async () => {
    const person = await open(REPAIR, LAPTOP);
    await (await person.command("crash S1")).frame();
    assert.match(await person.page.getByRole("rowheader").nth(1).textContent(), /^S1, (down|crashed)/);
    await person.leaves();
});

test("servers have their whole names, and a user's value keeps its text", async () => {
    const person = await open("#logs=Alice:+1+1+leader/Bob:+1/Carol:+1", LAPTOP);
    await (await person.command("propose 1 owner=S1")).frame();
    const textOf = (name) => person.page.locator(`[data-name=${name}]`).textContent();
    assert.equal(await textOf("s1name"), "Alice");
    assert.equal(await textOf("row2name"), "2 Bob");

    const text = await person.page.locator("#cluster").textContent();
    assert.match(text, /owner=S1/);
    assert.doesNotMatch(text, /(?<!owner=)\bS[1-3]\b/);
    await person.leaves();
});
