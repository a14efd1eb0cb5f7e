// The first seconds of a visit, and the copy for offline use.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";

import { DIST, SLOW, network, newContext, open, site } from "./browser.mjs";

/** Opens the page, and holds back the program until `release` is called. */
async function slowly(address = "") {
    const context = await newContext();
    const page = await context.newPage();
    let release;
    const promise = new Promise((resolve) => (release = resolve));
    const requests = [];
    page.on("request", (request) => request.url().startsWith(site) && requests.push(request.url().slice(site.length)));
    await page.route("**/*.wasm", (route) => promise.then(() => route.continue()));
    await page.goto(site + address);
    const ready = async () => {
        release();
        await page.waitForSelector("html[data-ready]");
    };
    return { page, requests, ready };
}

const stageOf = (page) => page.evaluate(async () => JSON.parse((await import("host")).host.act((lab) => lab.view())));

test("one small file plays an election while the program loads", async () => {
    const { page, requests } = await slowly();
    await page.getByRole("heading", { name: "No leader. S5 asks for votes." }).waitFor();
    await page.getByRole("button", { name: "S5 wins term 1" }).waitFor();
    assert.deepEqual(requests.map((name) => name.replace(/-\w+/, "")), ["", "lab.wasm"]);
    // At 1.6 Mbit/s, this takes 1.2 s if the program gets half of the line.
    assert.ok(gzipSync(await readFile(join(DIST, "index.html"))).length < 120_000);
    await page.context().close();
});

test("the program arrives compressed, behind a small decoder", async () => {
    const [name] = (await readFile(join(DIST, "index.html"), "utf8")).match(/lab-\w+\.wasm/);
    const file = await readFile(join(DIST, name));
    const decoder = file.subarray(4, 4 + file.readUInt32LE(0));

    assert.ok(WebAssembly.validate(decoder));
    assert.ok(decoder.length < 0.1 * file.length);
    assert.ok(gzipSync(file).length > 0.95 * file.length);
});

test("the program takes over without a jump, and carries out a click that came before", async () => {
    const { page, ready } = await slowly();
    // Between two recorded frames, a message can be missing. So the recording goes to its last one.
    await page.getByRole("button", { name: "S5 wins term 1" }).waitFor();
    await page.evaluate(async () => {
        const request = requestAnimationFrame;
        globalThis.requestAnimationFrame = (draw) => request((at) => draw(at + 60_000));
        for (let frames = 0; frames < 3; frames += 1) {
            await new Promise((drawn) => request(drawn));
        }
    });
    await page.getByRole("button", { name: "Pause" }).click();
    await page.getByText("Your action follows").waitFor();
    const shapes = () => page.locator(".board :is(circle, [data-message])").evaluateAll((all) => all.map((shape) => [shape.dataset.name, shape.getBoundingClientRect().x, parseFloat(shape.getAttribute("stroke-dasharray")) || 0]));
    const before = await shapes();
    await ready();
    assert.equal((await stageOf(page)).runs, false);

    const after = await shapes();
    assert.deepEqual(after.map(([name]) => name), before.map(([name]) => name));
    after.forEach(([name, ...numbers], place) => numbers.forEach((number, at) => assert.ok(Math.abs(number - before[place][at + 1]) < 8, name)));
    await page.context().close();
});

test("clicks, keys and a drag before the program has loaded are carried out in their order", async () => {
    const { page, ready } = await slowly();
    await page.getByRole("button", { name: "S5 wins term 1" }).waitFor();
    await page.getByRole("button", { name: "Write" }).click();
    await page.locator("[data-server='2']").click();
    await page.keyboard.press("c");
    await page.locator("[data-server='3']").dragTo(page.locator("h1"));
    await ready();
    const { servers, requests, partition } = await stageOf(page);
    assert.deepEqual([requests[0].sent, servers[1].role, partition.find((group) => group.length === 1)], ["x=1", "crashed", [3]]);
    await page.context().close();
});

test("a link plays the election too, but opens its own cluster", async () => {
    const { page, ready } = await slowly("#scene=figure-8");
    await page.locator(".story", { hasText: "S5 wins term 1" }).waitFor();
    await page.keyboard.press("c");
    await ready();
    const { title, servers } = await stageOf(page);
    assert.equal(title, "Figure 8");
    assert.ok(servers.every(({ role }) => role !== "crashed"));
    await page.context().close();
});

test("the course shows its first step while the program loads", async () => {
    const { page, ready } = await slowly("#learn");
    const problem = page.locator("#cluster", { hasText: "several servers keep the same data" });
    await problem.waitFor();
    assert.ok(await page.locator(".toast").isHidden());
    const before = await page.locator(".board").boundingBox();

    await ready();
    assert.ok(await problem.isVisible());
    assert.deepEqual(await page.locator(".board").boundingBox(), before);
    await page.context().close();
});

test("a click in the course waits for the program, unless the course goes on elsewhere", async () => {
    const { page, ready } = await slowly("#learn");
    const step = page.getByRole("region", { name: "Step" });
    await page.locator("#cluster button.main:visible").first().click();
    const before = await step.textContent();
    await ready();
    await page.waitForFunction((before) => document.querySelector(".stage .course").textContent !== before, before);

    const again = await page.context().newPage();
    await again.route("**/*.wasm", () => {});
    await again.goto(`${site}#learn`);
    const button = again.locator("#cluster[inert] button.main:visible").first();
    assert.ok((await button.evaluate((own) => getComputedStyle(own).opacity)) < 0.5);
    await page.context().close();
});

test("a level shows no other cluster while the program loads", async () => {
    const { page, ready } = await slowly("#learn=who-may-win");
    await page.waitForTimeout(1500);
    assert.ok(await page.locator("#cluster").isHidden());

    await ready();
    await page.getByRole("heading", { name: "Who may win" }).waitFor();
    await page.context().close();
});

/** Opens the course, and waits until the browser has kept the page. */
async function withCopy() {
    const person = await open("#learn", { serviceWorkers: "allow" });
    await kept(person, "<html");
    return person;
}

const kept = ({ page }, words) =>
    page.evaluate(async (words) => {
        const { scope } = await navigator.serviceWorker.ready;
        while (!(await (await caches.match(scope))?.text())?.includes(words)) {
            await new Promise((go) => setTimeout(go, 50));
        }
    }, words);

/** Loads the page again under some conditions of the network. */
async function reload({ page }, conditions, isReady = true) {
    Object.assign(network, conditions);
    try {
        await page.reload({ waitUntil: "domcontentloaded" });
        await (isReady ? page.getByRole("heading", { name: "A new leader" }) : page.locator("#loading")).waitFor();
        return await page.title();
    } finally {
        Object.assign(network, { isDown: false, silent: null });
    }
}

test("after one visit, the page opens if the network is down or silent", async () => {
    const person = await withCopy();
    await reload(person, { isDown: true });
    const began = Date.now();
    await reload(person, { silent: /./ });
    assert.ok(Date.now() - began < 15_000);
    await person.page.context().close();
});

test("a new version replaces the kept one, but not before it is whole", SLOW, async () => {
    const person = await withCopy();
    const renamed = (html) => html.replace("<title>", "<title>new ");
    try {
        network.edit = (html) => renamed(html).replace(/lab-\w+\.wasm/, "lab-next.wasm");
        assert.match(await reload(person, { silent: /next/ }, false), /^new/);
        assert.doesNotMatch(await reload(person, { isDown: true }), /^new/);

        network.edit = renamed;
        assert.match(await reload(person, {}), /^new/);
        await kept(person, "<title>new");
        assert.match(await reload(person, { isDown: true }), /^new/);
    } finally {
        network.edit = null;
    }
    await person.page.context().close();
});

test("if a new version can't start, the kept one opens", SLOW, async () => {
    const person = await withCopy();
    const withProgram = (name) => (html) => html.replace(/lab-\w+\.wasm/, name);
    const failures = [
        [withProgram("lab-missing.wasm"), null],
        [withProgram("preview.png"), null],
        [withProgram("lab-next.wasm"), /next/],
        [(html) => html.replace("export class Surface", "export klass Surface"), null],
    ];

    try {
        for (const [edit, silent] of failures) {
            Object.assign(network, { edit: (html) => edit(html).replace("<title>", "<title>new "), silent });
            await person.page.goto("about:blank");
            await person.page.goto(`${site}#learn`, { waitUntil: "commit" });
            await person.page.waitForSelector("html[data-ready]");
            assert.doesNotMatch(await person.page.title(), /^new/);
        }
    } finally {
        Object.assign(network, { edit: null, silent: null });
    }
    await person.page.context().close();
});

test("the copy is the program that has started, and replaces a damaged one", async () => {
    const person = await withCopy();
    const { page } = person;
    const sizeOfCopy = () => page.evaluate(async () => (await (await caches.match(document.documentElement.dataset.program))?.blob())?.size);
    const size = await sizeOfCopy();
    await page.evaluate(async () => (await caches.open("raft-play")).put(document.documentElement.dataset.program, new Response("Log in")));
    await page.reload();
    await page.getByText("The program is damaged").waitFor();
    assert.equal(await sizeOfCopy(), undefined);

    // Only the first download is answered.
    let downloads = 0;
    network.silent = { test: (name) => name.endsWith(".wasm") && (downloads += 1) > 1 };
    try {
        await page.reload();
        while (downloads < 2 && !(await sizeOfCopy())) {
            await page.waitForTimeout(100);
        }
        assert.equal(await sizeOfCopy(), size);
    } finally {
        network.silent = null;
    }
    await page.context().close();
});

test("on a disk, the page leads to the single file", async () => {
    const context = await newContext();
    const page = await context.newPage();
    await page.goto(`file://${join(DIST, "index.html")}#scene=figure-8`, { waitUntil: "commit" });
    await page.getByRole("heading", { name: "Figure 8" }).waitFor();
    await context.close();
});
