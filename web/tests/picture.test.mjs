// Draws the manual's picture of the page, or checks that it is current. `tools/manual` draws it.
//
// The pixels depend on the browser and its fonts. So the test compares a checksum of the frame's data, which
// the program gives to the page. After a change of only the drawing or the styles, run `tools/manual` yourself.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

import { open } from "./browser.mjs";

const PICTURE = new URL("../../assets/manual/page.png", import.meta.url);
const CHECKSUM = new URL("picture.sha256", import.meta.url);

async function checksum(stage) {
    const hash = createHash("sha256").update(JSON.stringify(stage));
    return `${hash.update(await readFile(PICTURE)).digest("hex")}\n`;
}

test("the picture in the manual shows today's page", async () => {
    const person = await open("#seed=42&note=0", { viewport: { width: 1366, height: 680 }, reducedMotion: "reduce" });
    // On a busy machine, a frame would run out of time, and the commands would come at other moments.
    await person.page.evaluate(() => {
        const now = performance.now();
        performance.now = () => now;
    });
    await person.runs("home", 400, "propose x=1", 100, "crash 5", 500, "restart 5", 200, "isolate 4", "propose 4 x=2", 600);
    const stage = await person.stage();
    assert.match(await person.page.locator("h1").textContent(), /^Two leaders/);

    if (process.env.RAFT_PLAY_MANUAL) {
        await person.page.screenshot({ path: fileURLToPath(PICTURE), animations: "disabled" });
        await writeFile(CHECKSUM, await checksum(stage));
    }
    assert.equal(await readFile(CHECKSUM, "utf8"), await checksum(stage), "assets/manual/page.png is out of date. Run tools/manual");
    await person.leaves();
});
