// A short visit with Firefox. All other tests use Chromium.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

import { launch } from "puppeteer-core";

import { SLOW, site } from "./browser.mjs";

const FIREFOX = process.env.FIREFOX ?? ["/usr/bin/firefox-esr", "/usr/bin/firefox"].find(existsSync);

const PREFERENCES = {
    // Without a display, Firefox reports no mouse.
    "ui.primaryPointerCapabilities": 6,
    "ui.allPointerCapabilities": 6,
    // Firefox must talk only to the test's server.
    "app.normandy.enabled": false,
    "app.update.enabled": false,
    "browser.region.network.url": "",
    "datareporting.healthreport.uploadEnabled": false,
    "datareporting.policy.dataSubmissionEnabled": false,
    "dom.push.connection.enabled": false,
    "extensions.update.enabled": false,
    "media.gmp-manager.updateEnabled": false,
    "network.captive-portal-service.enabled": false,
    "network.connectivity-service.enabled": false,
    "network.dns.disabled": true,
    "network.trr.mode": 5,
    "toolkit.telemetry.enabled": false,
};

const skip = !FIREFOX && !process.env.CI && "Firefox is missing. On Debian: apt-get install firefox-esr";

/** Runs `visit` with a new page, and a function that waits for a text on it. Any error of the page fails the test. */
async function withFirefox(visit) {
    const browser = await launch({ browser: "firefox", executablePath: FIREFOX, extraPrefsFirefox: PREFERENCES, timeout: 120_000 });
    try {
        const page = await browser.newPage();
        const errors = [];
        page.on("pageerror", (error) => errors.push(String(error)));
        page.setDefaultTimeout(60_000);
        const sees = (selector, text) =>
            page.waitForFunction((selector, text) => document.querySelector(selector)?.innerText.includes(text), {}, selector, text);
        await page.setViewport({ width: 1366, height: 650 });
        await visit(page, sees);
        assert.deepEqual(errors, []);
    } finally {
        await browser.close();
    }
}

test("Firefox opens a link, takes clicks and keys, and runs the same cluster", { skip }, () =>
    withFirefox(async (page, sees) => {
        await page.goto(`${site}#scene=figure-8.`);
        await sees(".scene h2", "Figure 8");
        await page.click(".note [data-do=PgDn]");
        await sees(".note", "x=2 is from an earlier term");
        await page.keyboard.type(":crash 2\n");
        await sees(".story", "S2");
        await page.click("[data-do=y]");
        await sees("#says", "Link copied");
        await page.keyboard.press("v");
        await sees("#text", "S5");

        const options = ["run", "--nodes", "5", "--seed", "1", "--for", "2s", "--format", "json"];
        const { stdout } = spawnSync(process.env.RAFT_PLAY ?? "raft-play", options, { encoding: "utf8" });
        // The driver's scripts do not know the import map.
        const url = await page.$eval("[type=importmap]", ({ textContent }) => JSON.parse(textContent).imports.lab);
        const hash = await page.evaluate(async (url) => (await import(url)).runHash(undefined, 1, 2), url);
        assert.equal(hash, JSON.parse(stdout).trace_hash);
    }));

test("Firefox obeys a clicker, prints the slides, and hands in a file that passes", { skip: skip || SLOW.skip }, () =>
    withFirefox(async (page, sees) => {
        await page.goto(`${site}#lecture=raft-basics&from=2.1`);
        await sees(".turns", "2.1");
        for (const [forward, back] of [["PageDown", "PageUp"], ["ArrowRight", "ArrowLeft"], ["ArrowDown", "ArrowUp"]]) {
            await page.keyboard.press(forward);
            await page.waitForFunction(() => !location.hash.endsWith("from=2.1"));
            await page.keyboard.press(back);
            await page.waitForFunction(() => location.hash.endsWith("from=2.1"));
        }

        // Without a display, nobody could close the dialog for printing.
        await page.evaluate(() => {
            document.addEventListener("load", (event) => event.target.id === "printed" && event.stopPropagation(), true);
            document.body.dispatchEvent(new KeyboardEvent("keydown", { key: "p", ctrlKey: true, bubbles: true, cancelable: true }));
        });
        await page.waitForFunction(() => document.getElementById("printed")?.contentDocument.body?.textContent.includes("The complete commit rule"));

        await page.evaluate(() => {
            location.hash = "task=two-down&student=Ada";
            const { createObjectURL } = URL;
            URL.createObjectURL = (file) => createObjectURL((globalThis.handedIn = file));
            HTMLAnchorElement.prototype.click = () => {};
        });
        await sees(".task", "Task of Ada");
        const [, value, one, other] = /x=(\d) .* S(\d) and S(\d)/.exec(await page.$eval(".task li", ({ innerText }) => innerText));
        const lines = [`crash ${one}`, `crash ${other}`, "wait 2s", `write x=${value}`, "wait 1s", `restart ${one}`, `restart ${other}`, "wait 2s", "answer 1 4", "answer 2 It waits.", "hand-in"];
        for (const line of lines) {
            await page.keyboard.type(`:${line}\n`);
            await page.waitForSelector(".dialog[hidden]:not(.lists)");
        }
        await page.waitForFunction(() => globalThis.handedIn);
        const folder = await mkdtemp(join(tmpdir(), "raft-play-"));
        await writeFile(join(folder, "mine.ron"), await page.evaluate(() => globalThis.handedIn.text()));
        const { status, stdout, stderr } = spawnSync(process.env.RAFT_PLAY ?? "raft-play", ["grade", "two-down", join(folder, "mine.ron")], { encoding: "utf8" });
        await rm(folder, { recursive: true });
        assert.equal(status, 0, stdout + stderr);
    }));
