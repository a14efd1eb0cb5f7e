// Keeps the files of the page in the browser, so that it opens without a network.

/** Does nothing in the single file, which needs no network, and where the browser forbids it. */
export async function keepOffline() {
    if (document.getElementById("wasm")) {
        return;
    }
    try {
        const { scope } = await navigator.serviceWorker.register("worker.js");
        // These were loaded before the worker ran.
        const loaded = performance.getEntriesByType("resource").map(({ name }) => name);
        const files = new Set([location.href.replace(/[?#].*/s, ""), ...loaded.filter((name) => name.startsWith(scope))]);
        if (!navigator.serviceWorker.controller) {
            await (await caches.open("raft-play")).addAll([...files]);
        }
    } catch {
        // The page works without it.
    }
}
