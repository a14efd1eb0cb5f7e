// The service worker. It serves the files that offline.js has kept.

/** How long the network has for the page before the kept one opens, in milliseconds. */
const PATIENCE = 2500;

const SCOPE = new URL(".", location.href).href;

/** True if the newest page has just failed to start. The visit after the next one tries it again. */
let hasFailed = false;

/**
 * Returns the newest page, or the kept one if the network fails or is silent.
 * @param {Request} request
 */
async function page(request) {
    const kept = await caches.match(SCOPE, { cacheName: "raft-play" });
    if (!kept) {
        return fetch(request);
    }

    if (hasFailed) {
        hasFailed = false;
        return kept;
    }

    // A network can also fall silent in the middle of an answer.
    const whole = async () => {
        const response = await fetch(request);
        await response.clone().arrayBuffer();
        return response.status < 500 ? response : kept;
    };
    /** @type {Promise<Response>} */
    const late = new Promise((expired) => setTimeout(() => expired(kept), PATIENCE));
    return Promise.race([whole().catch(() => kept), late]);
}

/**
 * Returns a part of the page. The name of the program changes with its content, so a kept one is right.
 * @param {Request} request
 */
const part = async (request) => (await caches.match(request.url, { cacheName: "raft-play" })) ?? fetch(request);

addEventListener("install", () => /** @type {{ skipWaiting(): void }} */ (/** @type {unknown} */ (self)).skipWaiting());

// A page that can't start sends the parts that tell its version. It loads again if it gets an answer.
addEventListener("message", async ({ data, source }) => {
    const kept = await (await caches.match(SCOPE, { cacheName: "raft-play" }))?.text();
    if (kept && !/** @type {string[]} */ (data).every((part) => kept.includes(part))) {
        hasFailed = true;
        source?.postMessage("reload");
    }
});

addEventListener("fetch", (event) => {
    const fetching = /** @type {Event & { request: Request, respondWith(answer: Promise<Response>): void }} */ (event);
    const { request } = fetching;
    const name = request.url.replace(/[?#].*/s, "");
    if (request.mode === "navigate" && (name === SCOPE || name === `${SCOPE}index.html`)) {
        fetching.respondWith(page(request));
    } else if (request.method === "GET" && name.startsWith(SCOPE) && /\.(wasm|woff2)$/.test(name)) {
        fetching.respondWith(part(request));
    }
});
