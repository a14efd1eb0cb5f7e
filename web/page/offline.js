// Keeps the files of the page in the browser, so that it opens without a network. worker.js serves them.

import { Damaged, received } from "loading";

const FONTS = ["mono.woff2", "mono-bold.woff2"];

/**
 * Removes a damaged program from the copy, where an earlier release can have kept it. Throws the error again.
 * @param {unknown} error
 */
export async function dropDamaged(error) {
    const { program } = document.documentElement.dataset;
    if (program && (error instanceof Damaged || error instanceof WebAssembly.CompileError)) {
        try {
            await (await caches.open("raft-play")).delete(program);
        } catch {
            // This browser keeps no copy.
        }
    }
    throw error;
}

/**
 * Keeps the program that has just started. Does nothing in the single file, which needs no network, and where
 * the browser forbids it.
 */
export async function keepOffline() {
    const { program } = document.documentElement.dataset;
    if (!program) {
        return;
    }
    try {
        const { scope } = await navigator.serviceWorker.register("worker.js");
        const kept = await caches.open("raft-play");
        const parts = [program, ...FONTS].map((name) => new URL(name, scope).href);
        const page = await fetch(scope);
        const text = await page.clone().text();
        const scripts = document.querySelector("[type=importmap]")?.textContent ?? "";
        if (!page.ok || ![program, scripts, "</html>"].every((part) => text.includes(part))) {
            // Another version has been published meanwhile, or the page is cut off.
            return;
        }

        // The page names its program, and comes last. So an interrupted update leaves the old version whole.
        // A second download of the program could bring other bytes than those that have started.
        await kept.put(parts[0], new Response(new Blob(received.splice(0))));
        for (const part of parts) {
            if (!(await kept.match(part))) {
                await kept.add(part);
            }
        }
        await kept.put(scope, page);

        const stale = (await kept.keys()).filter(({ url }) => url.startsWith(scope) && url !== scope && !parts.includes(url));
        await Promise.all(stale.map((request) => kept.delete(request)));
    } catch {
        // The page works without it.
    }
}
