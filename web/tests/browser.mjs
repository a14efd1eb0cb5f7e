// What the tests share: a server for web/dist, a browser, and a person in front of the page.

import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import { after, before } from "node:test";
import { fileURLToPath } from "node:url";

import { chromium } from "playwright-core";

export const DIST = fileURLToPath(new URL("../dist", import.meta.url));
const KINDS = {
    ".css": "text/css",
    ".html": "text/html",
    ".js": "text/javascript",
    ".wasm": "application/wasm",
    ".woff2": "font/woff2",
};
const CHROMIUM = ["/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome"];
/** How long a page may take for anything, in milliseconds. CI machines are slow. */
const PATIENCE = Number(process.env.PATIENCE ?? 60_000);

const IS_QUICK = Boolean(process.env.QUICK_CHECK);
/** The options of a test that is too slow for CI. */
export const SLOW = { skip: IS_QUICK && "slow; ./check runs it" };
/** Returns the cases that a test should try: in CI only the first `count`, and otherwise all. */
export const sample = (cases, count = 1) => (IS_QUICK ? cases.slice(0, count) : cases);

export const PHONE = { viewport: { width: 390, height: 664 }, hasTouch: true, isMobile: true };
export const LAPTOP = { viewport: { width: 1366, height: 650 } };
export const PROJECTOR = { viewport: { width: 1920, height: 1080 } };

let server;
let browser;
/** The address of the page. */
export let site;
/** While it is down, the server hangs up. It never answers for the names that `silent` matches. `edit` changes the page. */
export const network = { isDown: false, silent: null, edit: null };

before(async () => {
    server = createServer(async (request, response) => {
        if (network.isDown) {
            request.destroy();
            return;
        }
        const name = new URL(request.url, "http://localhost").pathname.replace(/\/$/, "/index.html");
        if (network.silent?.test(name)) {
            return;
        }
        try {
            const file = await readFile(join(DIST, name));
            const content = network.edit && name.endsWith(".html") ? network.edit(`${file}`) : file;
            response.writeHead(200, { "content-type": KINDS[extname(name)] ?? "application/octet-stream" });
            response.end(content);
        } catch {
            response.writeHead(404);
            response.end();
        }
    });
    await new Promise((listens) => server.listen(0, "127.0.0.1", listens));
    site = `http://127.0.0.1:${server.address().port}/`;
});

after(async () => {
    await browser?.close();
    server?.closeAllConnections();
    server?.close();
});

/** Opens the page for a new person. Any error of the page fails the test. */
export async function open(address, options = {}) {
    return visit(await newContext(options), address);
}

/** Returns the browser of a new person, without a page. */
export async function newContext(options = {}) {
    browser ??= await chromium.launch({
        executablePath: process.env.CHROMIUM ?? CHROMIUM.find(existsSync),
        // The sandbox needs rights that containers do not have. Only our own page is opened.
        args: ["--no-sandbox", "--disable-gpu", "--no-first-run", "--disable-background-networking"],
    });
    const context = await browser.newContext({
        viewport: { width: 1100, height: 660 },
        permissions: ["clipboard-read", "clipboard-write"],
        // A test can't replace the answers that a worker fetches.
        serviceWorkers: "block",
        ...options,
    });
    context.setDefaultTimeout(PATIENCE);
    return context;
}

/** Opens another page for the same person. */
export async function visit(context, address) {
    const page = await context.newPage();
    const errors = [];
    page.on("pageerror", (error) => errors.push(String(error)));
    page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
    await page.goto(new URL(address, site).href);
    await page.waitForSelector("html[data-ready]");
    return new Person(page, errors);
}

/** Drops files on the page: their names, and their texts or arrays of bytes. */
export const drop = (person, ...files) =>
    person.page.evaluate((files) => {
        const dataTransfer = new DataTransfer();
        for (const [name, content] of files) {
            dataTransfer.items.add(new File([Array.isArray(content) ? Uint8Array.from(content) : content], name));
        }
        document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
    }, files);

/** A person in front of the page. */
class Person {
    constructor(page, errors) {
        this.page = page;
        this.errors = errors;
    }

    /** The text screen. */
    async screen() {
        return this.page.$$eval("#text .screen > div", (rows) =>
            rows.map((row) => row.textContent).join("\n"),
        );
    }

    /** Waits until the text screen shows something. */
    async sees(what) {
        const { source, flags } = typeof what === "string" ? new RegExp(escaped(what)) : what;
        try {
            await this.page.waitForFunction(
                ([source, flags]) => {
                    const rows = [...document.querySelectorAll("#text .screen > div")];
                    return new RegExp(source, flags).test(rows.map((row) => row.textContent).join("\n"));
                },
                [source, flags],
                { polling: 100 },
            );
        } catch {
            throw new Error(`no ${what} in\n${await this.screen()}\n${this.errors.join("\n")}`);
        }
        return this;
    }

    /** Presses keys, named as Playwright does. */
    async press(...keys) {
        for (const key of keys) {
            await this.page.keyboard.press(key);
        }
        return this;
    }

    /** Runs a command of the palette. */
    async command(text) {
        await this.press(":");
        await this.page.keyboard.type(text);
        return this.press("Enter");
    }

    /** Opens another link without loading the page again. */
    async follows(fragment) {
        await this.page.evaluate((fragment) => {
            history.pushState(null, "", fragment);
            dispatchEvent(new PopStateEvent("popstate"));
        }, fragment);
        return this.frame();
    }

    /** Loads the page again. */
    async reloads() {
        await this.page.reload();
        await this.page.waitForSelector("html[data-ready]");
        return this.frame();
    }

    /** Clicks the first visible button with this name. */
    async clicks(name) {
        await this.page.getByRole("button", { name }).first().click();
        return this.frame();
    }

    /** Waits until the page has drawn the last input. */
    async frame() {
        await this.page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
        return this;
    }

    /** Runs a function on the lab, in the page. */
    async lab(input, argument) {
        return this.page.evaluate(
            async ([source, argument]) => {
                const { host } = await import("host");
                return host.act((lab) => new Function("lab", "argument", `return (${source})(lab, argument)`)(lab, argument));
            },
            [String(input), argument],
        );
    }

    /** Runs commands, and pauses. A number lets that many milliseconds pass. */
    async runs(...inputs) {
        await this.lab((lab, inputs) => {
            for (const input of inputs) {
                const { now } = JSON.parse(lab.view());
                lab.command(typeof input === "string" ? input : "run");
                lab.runTo(typeof input === "string" ? 0 : now + input);
                lab.command("pause");
            }
        }, inputs);
        return this.frame();
    }

    /** Chooses something in the list "More". */
    async chooses(name) {
        await this.page.getByRole("button", { name: "More …" }).click();
        await this.page.getByRole("region", { name: "More" }).getByRole("button", { name }).first().click();
        return this.frame();
    }

    /** The moment on the screen, as the graphical view gets it. */
    async stage() {
        return JSON.parse(await this.lab((lab) => lab.view()));
    }

    /** Waits until the moment on the screen is as this function wants it. */
    async until(wanted) {
        for (const end = Date.now() + PATIENCE; Date.now() < end; ) {
            const stage = await this.stage();
            if (wanted(stage)) {
                return stage;
            }
            await this.page.waitForTimeout(100);
        }
        throw new Error(`never ${wanted}: ${JSON.stringify(await this.stage())}`);
    }

    async leaves() {
        await this.page.context().close();
        if (this.errors.length) {
            throw new Error(this.errors.join("\n"));
        }
    }
}

function escaped(text) {
    return text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
}
