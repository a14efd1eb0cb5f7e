// "You are the server", on a phone.

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";

import { PHONE, SLOW, open } from "./browser.mjs";

test("twelve messages can be answered on a phone, and the missed kinds come again", SLOW, async () => {
    const person = await open("#quiz=g4-7-server", PHONE);
    const { page } = person;
    const drill = page.getByRole("region", { name: "You are the server" });
    await page.addScriptTag({ path: createRequire(import.meta.url).resolve("axe-core/axe.min.js") });

    let missed = 0;
    for (let number = 1; number <= 12; number++) {
        await page.getByRole("heading", { name: `Question ${number} of 12` }).waitFor();
        const fits = await drill.locator(".exercise").evaluate((it) => it.scrollHeight <= it.clientHeight && it.scrollWidth <= it.clientWidth);
        assert.ok(fits, `question ${number}`);

        await drill.locator("button.offer").first().click();
        await drill.locator("[aria-current]").waitFor();
        missed += await drill.getByText("✗ yours").filter({ visible: true }).count();
        if (number === 5) {
            const { violations } = await page.evaluate(() => globalThis.axe.run());
            assert.deepEqual(violations.map(({ id }) => id), []);
        }
        await drill.locator(".main").click();
    }
    await page.getByRole("heading", { name: `Question 1 of ${missed}`, exact: true }).waitFor();
    await person.leaves();
});
