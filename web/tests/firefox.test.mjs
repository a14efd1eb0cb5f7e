// A short visit with Firefox. All other tests use Chromium.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { test } from "node:test";

import { launch } from "puppeteer-core";

import { site } from "./browser.mjs";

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

test("Firefox opens a link, takes clicks and keys, and runs the same cluster", { skip }, async () => {
    const browser = await launch({ browser: "firefox", executablePath: FIREFOX, extraPrefsFirefox: PREFERENCES, timeout: 120_000 });
    try {
        const page = await browser.newPage();
        const errors = [];
        page.on("pageerror", (error) => errors.push(String(error)));
        page.setDefaultTimeout(60_000);
        const sees = (selector, text) =>
            page.waitForFunction((selector, text) => document.querySelector(selector).innerText.includes(text), {}, selector, text);
        await page.setViewport({ width: 1366, height: 650 });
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
        assert.deepEqual(errors, []);
    } finally {
        await browser.close();
    }
});
