// Draws the manual's picture of the page, or checks that it is current. `tools/manual` draws it.
//
// The pixels depend on the browser and its fonts. So the test compares a checksum of what they are
// drawn from: the files of the page, and the moment that the program gives to them.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

import { open } from "./browser.mjs";

const PAGE = new URL("../page/", import.meta.url);
const PICTURE = new URL("../../assets/page.png", import.meta.url);
const CHECKSUM = new URL("picture.sha256", import.meta.url);

async function checksum(stage) {
    const hash = createHash("sha256").update(JSON.stringify(stage));
    for (const name of (await readdir(PAGE)).sort()) {
        hash.update(await readFile(new URL(name, PAGE)));
    }
    return `${hash.update(await readFile(PICTURE)).digest("hex")}\n`;
}

test("the picture in the manual shows today's page", async () => {
    const person = await open("#scene=figure-8", { viewport: { width: 1280, height: 720 }, reducedMotion: "reduce" });
    const leads = (stage) => stage.servers.some((server) => server.id === 5 && server.role === "leader");
    await person.lab((lab) => lab.command("fire-timer 5"));
    for (let events = 0; !leads(await person.stage()); events += 1) {
        assert.ok(events < 50, "S5 does not win");
        await person.lab((lab) => lab.command("next"));
    }
    const stage = await (await person.frame()).stage();

    if (process.env.RAFT_PLAY_MANUAL) {
        await person.page.screenshot({ path: fileURLToPath(PICTURE), animations: "disabled" });
        await writeFile(CHECKSUM, await checksum(stage));
    }
    assert.equal(await readFile(CHECKSUM, "utf8"), await checksum(stage), "assets/page.png is out of date. Run tools/manual");
    await person.leaves();
});
