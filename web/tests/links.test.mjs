// Links that went through mail and chat, and pages that load slowly, fail, or stand in a frame.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { SLOW, newContext, open, site } from "./browser.mjs";

const read = (path) => readFile(new URL(path, import.meta.url), "utf8");
const says = ({ page }) => page.locator("#says").textContent();

test("the reader of links undoes escapes and drops punctuation", async () => {
    const source = await read("../page/address.js");
    const { readLink, writeLink } = await import(`data:text/javascript,${encodeURIComponent(source)}`);
    const meaning = (link) => {
        const { opens, ...rest } = readLink(link);
        return { open: opens.at(-1), ...rest };
    };
    const endings = [".", ",", ").", "]", "!?", "%22", "%3E", "'", "%E2%80%9D", "%E3%80%82", "*", "_", "/", "%20", "&",
        "%E2%80%8B", "&gt;", "&quot;", "%3C/a%3E", "](x)", "?utm_source=mail", "&fbclid=1", "%29", "%2529", "%60"];
    const escapes = [["&", "&amp;"], ["&", "&amp;amp;"], ["&", "&#38;"], ["&", "%26"], ["&", "&amp%3B"], ["&", "\\&"],
        ["=", "%3D"], ["=", "=3D"], ["=", "%253D"], ["-", "%E2%80%93"], ["-", "\\-"], ["#", "##"], [",", "%2C"]];
    for (const link of ["#scene=figure-8", "#note=2&lecture=a,b-c&from=3.2", "#nodes=3&seed=42", "#share=rp1.a-_b",
        "#seed=1&view=text", "#learn", "#learn=3", "#learn=3.2", "#student=Ada&task=two-down"]) {
        assert.deepEqual(meaning(link).problems, [], link);
        const changed = [...endings.map((end) => link + end), ...escapes.map((pair) => link.replaceAll(...pair))];
        for (const other of changed) {
            assert.deepEqual(meaning(other), meaning(link), other);
        }
    }
    assert.deepEqual(readLink("#learn").opens, ["learn="]);
    assert.deepEqual(readLink("#learn=3.2").opens, ["learn=3.2"]);
    assert.deepEqual(readLink("#task=two-down").options, {});
    assert.deepEqual(readLink("#share=rp1.ab%0A%3E%20c_").opens[0], "share=rp1.abc_");
    assert.equal(readLink("#scene=mine!").opens[0], "scene=mine!");
    assert.deepEqual(readLink("#task=a&student=Ada+L).").options, { student: "Ada L" });
    for (const student of ["Zoë O'Neil Jr.", "R&D 100%", "李"]) {
        assert.deepEqual(readLink(writeLink([["task", "a"], ["student", student]])).options, { student });
    }
    for (const wrong of ["#seed=4x2", "#seed=4.2", "#seed=-1", "#seed", "#sead=1", "#figure-8", "#view=txt", "#learn=3x",
        "#scene=a&seed=1", "#scene=a&lecture=b", "#from=2", "#seed=1&seed=2", "#constructor=1", "#%"]) {
        assert.equal(readLink(wrong).problems.length, wrong === "#%" ? 0 : 1, wrong);
    }
});

test("links from mail open, and a part that is wrong is reported", async () => {
    const person = await open("#scene=figure-8.");
    assert.equal((await person.stage()).title, "Figure 8");
    await person.follows("#scene=stale-read&amp;note=4).");
    assert.equal((await person.stage()).note.number, 4);
    const code = (await read("../../tests/released/5a0c5e7f/page-links/split-vote.txt")).split("&")[0];
    await person.follows(`${code})`);
    assert.equal(await says(person), "");
    await person.follows("#lecture=split-vote,figure-8&amp;from=2.");
    assert.equal((await person.stage()).title, "Figure 8");
    await person.follows("#nodes=3&seed=4x2");
    assert.match(await says(person), /seed=4x2.*seed=42/);
    assert.equal((await person.stage()).servers.length, 3);
    await person.follows("#scene=figure-8&note=99");
    assert.match(await says(person), /note 99/);
    await person.leaves();
});

/** Answers with a valid decoder, whose compressed program is garbled in its second half. */
async function withDamagedProgram(route) {
    const body = await (await route.fetch()).body();
    await route.fulfill({ body: body.fill(0x55, body.length >> 1) });
}

async function withHalfTheProgram(route) {
    const body = await (await route.fetch()).body();
    await route.fulfill({ body: body.subarray(0, body.length / 2) });
}

test("the page says that it loads, or why it can't start", SLOW, async () => {
    const context = await newContext();
    const damaged = (await read("../dist/index.html")).replace("export class Board", "export class (");
    for (const [prepare, words] of [
        [(page) => page.route("**/*.wasm", () => {}), /Loading/],
        [(page) => page.route("**/*.wasm", (route) => route.fulfill({ status: 404 })), /can't start.*404/s],
        [(page) => page.route("**/*.wasm", (route) => route.fulfill({ body: "<html>" })), /can't start/],
        [(page) => page.route("**/*.wasm", withDamagedProgram), /can't start.*damaged/s],
        [(page) => page.route("**/*.wasm", withHalfTheProgram), /can't start.*damaged/s],
        [(page) => page.route("**/*.wasm", (route) => route.abort()), /can't start/],
        [(page) => page.route(site, (route) => route.fulfill({ contentType: "text/html", body: damaged })), /can't start/],
        [(page) => page.addInitScript(() => delete globalThis.WebAssembly), /WebAssembly is switched off/],
    ]) {
        const page = await context.newPage();
        await prepare(page);
        await page.goto(site);
        await page.locator("#loading", { hasText: words }).waitFor();
        await page.close();
    }
    await context.close();
});

test("in a sandbox, dialogs and “Share” work", SLOW, async () => {
    const context = await newContext();
    const page = await context.newPage();
    const html = `<iframe sandbox="allow-scripts" src="${site}?embed#seed=1" width="800" height="580"></iframe>`;
    await page.route("**/slide", (route) => route.fulfill({ contentType: "text/html", body: html }));
    await page.goto(`${site}slide`);
    const slide = page.frameLocator("iframe");
    await slide.getByRole("button", { name: "Scenes" }).click();
    await slide.getByRole("textbox").fill("figure-7");
    await slide.getByRole("button", { name: "OK", exact: true }).click();
    await slide.getByRole("heading", { name: "Figure 7" }).waitFor();
    await page.keyboard.type(":open figure-8\n");
    await slide.getByRole("heading", { name: "Figure 8" }).waitFor();
    await slide.getByRole("button", { name: "Share" }).click();
    await slide.locator("#says").getByText("Link copied").waitFor();
    await page.evaluate(() => focus());
    assert.match(await page.evaluate(() => navigator.clipboard.readText()), /^http[^?]*#scene=figure-8$/);
    // A browser that refuses both ways to copy.
    await slide.locator("body").evaluate(() => (document.execCommand = () => false));
    await slide.getByRole("button", { name: "Share" }).click();
    assert.match(await slide.getByRole("textbox", { name: "Link" }).inputValue(), /#scene=figure-8$/);
    await context.close();
});
