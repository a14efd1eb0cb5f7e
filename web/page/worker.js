// The service worker. It asks the network first, so a new version arrives with the next visit.

/**
 * Returns a file from the network and keeps it, or else the one that was kept.
 * @param {Request} request
 */
async function answer(request) {
    const kept = await caches.open("raft-play");
    const name = request.url.replace(/[?#].*/s, "");
    try {
        const response = await fetch(request);
        if (response.ok) {
            kept.put(name, response.clone()).catch(() => {});
        }
        return response;
    } catch (error) {
        return (await kept.match(name)) ?? Promise.reject(error);
    }
}

addEventListener("fetch", (event) => {
    const fetching = /** @type {Event & { request: Request, respondWith(answer: Promise<Response>): void }} */ (event);
    const { method, url } = fetching.request;
    if (method === "GET" && url.startsWith(new URL(".", location.href).href)) {
        fetching.respondWith(answer(fetching.request));
    }
});
