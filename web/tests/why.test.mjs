// The README's tour on the page, and the chain that "Why?" opens in the Story.

import assert from "node:assert/strict";
import { test } from "node:test";

import { LAPTOP, PHONE, SLOW, open } from "./browser.mjs";

const stepsOf = ({ page }) => page.locator(".story .chain li > button span").allTextContents();
const wordsOf = ({ page }) => page.locator(".board text").allTextContents();

test("the tour of the README works key for key", async () => {
    const person = await open("#seed=42", LAPTOP);
    await (await (await person.runs(1000)).press("n")).runs(200);

    await (await person.press("Enter")).frame();
    const steps = await stepsOf(person);
    assert.match(steps.at(-1), /commits entry 2 \(x=1\)/);
    await person.press("ArrowUp", "Escape");
    await person.page.getByRole("button", { name: "Why?" }).click();
    assert.deepEqual(await stepsOf(await person.frame()), steps);

    for (const keys of [["Escape", "c"], ["r"], ["p", "Enter", "n"], ["h"]]) {
        await (await person.press(...keys)).runs(1000);
    }
    await person.page.getByRole("button", { name: "x=2 is lost" }).waitFor();
    await person.leaves();
});

test("the picture follows a clicked step, and the run stays", SLOW, async () => {
    for (const device of [LAPTOP, PHONE]) {
        const person = await open("#seed=42", { ...device, reducedMotion: "reduce" });
        await person.runs(1000, "isolate 5", "propose 5 x=2", 1000, "heal", 1000);
        const before = await person.stage();

        await person.page.getByRole("button", { name: "x=2 is lost" }).click();
        const step = person.page.locator(".chain").getByRole("button", { name: "without x=2" });
        await person.frame();
        // A phone folds this step until it is chosen.
        for (let presses = 0; presses < 8 && !(await step.isVisible()); presses += 1) {
            await person.page.getByRole("button", { name: "Previous step" }).click();
            await person.frame();
        }
        await step.click();
        await person.frame();
        assert.equal(await person.page.locator("[data-entry='5-2']").count(), 1);
        assert.ok((await wordsOf(person)).some((text) => text.includes("stale")));

        await person.page.getByRole("button", { name: "Back", exact: true }).click();
        assert.deepEqual(await person.stage(), before);
        await person.leaves();
    }
});

test("on a phone, the cause, the chosen step and the controls are all in view", async () => {
    const person = await open("#seed=42", { ...PHONE, reducedMotion: "reduce" });
    await person.runs(1000, "isolate 5", "propose 5 x=2", 1000, "heal", 1000);
    await person.page.getByRole("button", { name: "x=2 is lost" }).click();
    await (await person.frame()).frame();

    const chain = person.page.locator(".chain");
    const parts = ["You cut S5 off", "You heal", "S5 deletes"].map((name) => chain.getByRole("button", { name }));
    const controls = ["Previous step", "Next step", "Back"].map((name) => person.page.getByRole("button", { name, exact: true }));
    for (const part of [...parts, ...controls]) {
        const isOnTop = await part.evaluate((element) => {
            const { x, y, width, height } = element.getBoundingClientRect();
            return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
        });
        assert.ok(isOnTop, await part.textContent());
    }
    await person.leaves();
});

test("an entry is filled only if its server knows that it is committed", async () => {
    const person = await open("#seed=42", { ...LAPTOP, reducedMotion: "reduce" });
    const runs = [["logs 7 7 c1 / 7 c1 / 7 c1"], ["elect 1", 200, "crash 2,3", "x=1", 100]];
    for (const inputs of runs) {
        const { picture } = await (await person.runs(...inputs)).stage();
        const cells = await person.page.$$eval("[data-entry]", (all) => all.map((cell) => [cell.dataset.entry, cell.getAttribute("fill")]));
        assert.ok(cells.length >= 4);
        for (const [name, fill] of cells) {
            const [server, index] = name.split("-").map(Number);
            assert.equal(fill !== "var(--pane)", index <= picture.servers[server - 1].commit, name);
        }
    }
    await person.leaves();
});

test("joint consensus has words and two counts", async () => {
    const person = await open("#seed=42", { ...LAPTOP, reducedMotion: "reduce" });
    await person.runs(1000, "crash 1,2", "voters 1,2,5 force", 300, "speed 0.5");

    const words = (await wordsOf(person)).join("\n");
    assert.match(words, /old \+ new/);
    assert.match(words, /leaving/);
    assert.match(await person.page.locator(".members").textContent(), /majority 3: 3 have entry 2 ✓.*majority 2: 1 has entry 2/);
    assert.equal(await person.page.locator(".settings").textContent(), "speed 0.5");
    await person.leaves();
});

test("a server's own controls wipe it and read at it, and the page says what is still checked", async () => {
    for (const device of [LAPTOP, PHONE]) {
        const person = await open("#seed=42", device);
        await person.runs(1000, "write x=1", 200, "select 2");
        await (await person.chooses("Wipe the disk of S2")).frame();
        const safety = person.page.locator(".safety");
        assert.equal(await safety.textContent(), "partly checked");
        assert.match(await safety.getAttribute("title"), /^Some checks are suspended, because S2 lost its disk/);

        await person.chooses("Read x locally at S2");
        await person.page.getByText("Violated: Reads see acknowledged writes").first().waitFor();
        await person.leaves();
    }
});

test("the row of a violation and the mark of an old answer stay after the next action", async () => {
    const person = await open("#seed=42");
    await person.runs(1000, "write x=1", 200, "isolate 2", "write x=77", 100, "read 2 x locally");
    assert.equal(await person.page.locator("h1").textContent(), "x=77 was confirmed, and the read at S2 has missed it.");

    await person.runs("heal");
    const harm = person.page.locator(".story button.violation");
    assert.match(await harm.textContent(), /The read has missed x=77/);
    const words = (await wordsOf(person)).join("\n");
    assert.match(words, /x is 1/);
    assert.doesNotMatch(words, /x is 1 ✓/);

    await harm.click();
    await person.page.locator(".chain", { hasText: "You cut S2 off" }).waitFor();
    await person.leaves();
});
