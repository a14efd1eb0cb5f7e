// Markdown lectures as slides: their text, their links, and their way onto paper and into other slides.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { LAPTOP, PHONE, SLOW, drop, open, site, visit } from "./browser.mjs";

const DECK = await readFile(new URL("../../crates/screen/tests/markdown/deck.md", import.meta.url), "utf8");
const PICTURE = '<svg xmlns="http://www.w3.org/2000/svg" width="40" height="30"><image href="other.png"/></svg>';

/** Drops a lecture with its other files, and waits for its first slide. */
async function presents(lecture, options = LAPTOP, ...others) {
    const person = await open("#seed=1", options);
    await drop(person, ["deck.md", lecture], ...others);
    await person.until(({ slide }) => slide);
    return person.frame();
}

/** Goes to the next slide, and skips its run. */
async function turn(person) {
    await person.press("PageDown");
    if ((await person.stage()).runs) {
        await person.lab((lab) => JSON.parse(lab.view()).runs && lab.key("PageDown", false, false, false));
    }
    return person.frame();
}

async function linkOf(person) {
    await person.page.getByRole("button", { name: "Share" }).click();
    await person.page.waitForSelector("#says:text('Link copied')");
    return person.page.evaluate(() => navigator.clipboard.readText());
}

for (const [name, size] of Object.entries({ laptop: LAPTOP, phone: PHONE })) {
    test(`a deck shows its titles, lists, table and code on a ${name}`, async () => {
        const person = await presents(DECK, size);
        const { page } = person;
        const sees = (role, name) => page.getByRole(role, { name }).first().waitFor();

        await sees("heading", "Consensus in one hour");
        assert.ok(await page.locator(".board").isHidden());
        await turn(person);
        await sees("columnheader", "crashes tolerated");
        await page.locator("li li", { hasText: "on their order" }).waitFor();
        await turn(person);
        await page.locator("ol li", { hasText: "appends the entry" }).waitFor();
        assert.ok(await page.locator(".board").isVisible());
        await turn(person);
        await turn(person);
        await page.locator("pre", { hasText: "return refuse()" }).waitFor();
        await person.leaves();
    });
}

test("the controls appear when the lecturer moves the mouse or touches the cluster", async () => {
    const person = await presents("## A\n~~~raft\nnodes 3\n~~~\nText");
    const opacity = () => person.page.locator("#cluster > footer").evaluate((footer) => getComputedStyle(footer).opacity);
    assert.equal(await opacity(), "0");
    await person.page.mouse.move(400, 300);
    assert.equal(await opacity(), "1");
    await person.page.locator("#cluster:not(.pointing)").waitFor();
    await (await person.press("c")).frame();
    assert.equal(await opacity(), "1");
    await person.leaves();
});

test("a clicker scrolls a text that is too long, and then goes on", async () => {
    const person = await presents(`## Long\n${"- item\n".repeat(60)}- last\n\n## Next`);
    const text = person.page.locator(".slide-text");
    await person.page.locator(".slide-text.goes-on").waitFor();
    let isEndSeen = false;
    for (let left = 9; left > 0 && (await person.stage()).slide.title === "Long"; left -= 1) {
        isEndSeen = await text.evaluate(({ scrollTop, scrollHeight, clientHeight }) => scrollTop + clientHeight > scrollHeight - 2);
        await turn(person);
    }
    assert.ok(isEndSeen);
    assert.equal((await person.stage()).slide.title, "Next");
    await person.leaves();
});

test("a link opens its slide, a student chooses an answer, and a reload stays there", async () => {
    const teacher = await presents(DECK);
    for (let turns = 0; turns < 5; turns += 1) {
        await turn(teacher);
    }
    const link = await linkOf(teacher);
    assert.match(link, /#share=rp3\..*&from=5\.1$/);

    const student = await visit(teacher.page.context(), link);
    assert.ok(!(await student.stage()).note.isLarge);
    await student.page.getByRole("button", { name: "B) Only if S1 comes back" }).click();
    await student.lab((lab) => lab.command("speed max"));
    await student.page.locator(".slide-text .is-wrong", { hasText: "B)" }).waitFor();
    await student.page.waitForURL(/&from=5\.1a$/);

    const hash = await student.lab((lab) => lab.traceHash());
    await student.page.reload();
    await student.page.locator(".slide-text .is-right", { hasText: "A)" }).waitFor();
    assert.equal(await student.lab((lab) => lab.traceHash()), hash);
    assert.deepEqual(student.errors, []);
    await teacher.leaves();
});

test("a lecture shows the pictures that were dropped, and fetches and runs nothing", async () => {
    const markup = `<img src=x onerror="document.title=1"> <iframe src="${site}a"></iframe> \`:save x.ron\` \`<b>\``;
    const person = await open("#seed=1");
    const { page } = person;
    await drop(person, ["broken.md", "Text\n~~~raft\ncrash 9\n~~~"]);
    await page.waitForSelector("#says:has-text('broken.md: line 3')");

    const requests = [];
    page.on("request", (request) => request.url().startsWith("data:") || requests.push(request.url()));
    await drop(person, ["mine.md", `Who leads? ${markup} ![Far](${site}b.png) ![One](img/one.svg) ![Two](two.svg)`], ["one.svg", PICTURE]);
    await page.getByRole("img", { name: "One" }).waitFor();
    await page.locator(".toast", { hasText: "4 items can't be shown. Line 1:" }).waitFor();

    await drop(person, ["two.svg", PICTURE]);
    await page.getByRole("img", { name: "Two" }).waitFor();
    assert.equal(await page.locator(".slide-text :is(iframe, b, img:not([src^='data:']), [data-do])").count(), 0);
    assert.deepEqual(requests, []);
    await person.leaves();
});

test("the page prints all slides, and stays at its own", async () => {
    const person = await presents(DECK);
    await turn(person);
    await person.chooses("Print the slides");

    const paper = person.page.frameLocator("#printed");
    await paper.locator("section").last().waitFor({ state: "attached" });
    assert.equal(await paper.locator("section").count(), 7);
    assert.equal(await paper.locator("section svg").count(), 5);
    assert.ok((await paper.locator("a").last().getAttribute("href")).startsWith(`${site}#share=rp3.`));
    assert.deepEqual((await person.stage()).slide.number, [2, 5]);
    await person.leaves();
});

test("any moment can be saved as PNG", SLOW, async () => {
    for (const person of [await open("#scene=figure-8"), await presents(DECK)]) {
        const [download] = await Promise.all([person.page.waitForEvent("download"), person.chooses("Save the picture as PNG")]);
        const png = await readFile(await download.path());
        assert.equal(download.suggestedFilename(), "raft-play.png");
        assert.equal(png.toString("latin1", 1, 4), "PNG");
        assert.ok(png.readUInt32BE(16) > 1000 && png.length > 5000);
        await person.leaves();
    }
});

/** Runs in the page. Returns the layout of the slide, and its texts that are too small, cut off or out of view. */
function measureSlide() {
    const isVisible = (element) => element.checkVisibility({ opacityProperty: true }) && !element.closest(".for-screen-readers");
    const hasText = (element) => [...element.childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.data.trim());
    const cells = [...document.querySelectorAll("[data-entry]")].map((cell) => cell.getBoundingClientRect());
    const flaws = [...document.querySelectorAll("#cluster *")].filter(hasText).filter(isVisible).flatMap((element) => {
        const { left, right, top, bottom } = element.getBoundingClientRect();
        const [x, y] = [(left + right) / 2, (top + bottom) / 2];
        const isEntry = cells.some((cell) => x > cell.left && x < cell.right && y > cell.top && y < cell.bottom);
        const size = Number.parseFloat(getComputedStyle(element).fontSize);
        const isInside = left >= 0 && right <= innerWidth && bottom <= innerHeight;
        return size >= (isEntry ? 22 : 16) && isInside ? [] : [`${element.textContent}: ${size} px`];
    });

    const board = document.querySelector(".board").getBoundingClientRect();
    const text = document.querySelector(".slide-text");
    const hasPicture = board.width > 0;
    return {
        flaws,
        entries: hasPicture ? cells.length : 0,
        isAbove: !hasPicture || text.getBoundingClientRect().bottom <= board.top,
        scrolls: text.classList.contains("scrolls") || document.querySelector("#cluster").scrollHeight > innerHeight,
    };
}

for (const lecture of ["raft-basics", "raft-in-practice"]) {
    test(`the last row can read every slide of ${lecture}`, SLOW, async () => {
        const person = await open(`#lecture=${lecture}`, { viewport: { width: 1280, height: 720 }, reducedMotion: "reduce" });
        const problems = [];
        let entriesSeen = 0;
        for (let isLast = false; !isLast; ) {
            await person.frame();
            const { slide, note, servers } = await person.stage();
            const { flaws, entries, isAbove, scrolls } = await person.page.evaluate(measureSlide);
            const inLogs = slide.cluster === "hidden" ? 0 : servers.flatMap(({ log }) => log).length;
            if (flaws.length > 0 || !isAbove || scrolls || entries !== inLogs) {
                problems.push(JSON.stringify({ slide: slide.labels[0], flaws, isAbove, scrolls, entries, inLogs }));
            }

            entriesSeen += entries;
            isLast = note.nextTurn === "end";
            await turn(person);
        }
        assert.deepEqual(problems, []);
        assert.ok(entriesSeen > 100);
        await person.leaves();
    });
}

/** Runs in the page. Describes the text diagrams of the slide. */
function measureDiagrams() {
    return [...document.querySelectorAll(".slide-text pre")].map((diagram) => {
        const { fontSize, lineHeight, paddingTop, overflowX } = getComputedStyle(diagram);
        const rows = (diagram.clientHeight - 2 * Number.parseFloat(paddingTop)) / Number.parseFloat(lineHeight);
        return {
            size: Number.parseFloat(fontSize),
            wraps: Math.round(rows) > diagram.textContent.split("\n").length,
            isInside: diagram.getBoundingClientRect().right <= diagram.parentElement.getBoundingClientRect().right + 1,
            scrolls: overflowX === "auto" && diagram.scrollWidth > diagram.clientWidth,
        };
    });
}

for (const lecture of ["raft-basics", "raft-in-practice"]) {
    test(`a phone shows each text diagram of ${lecture} whole, and the way to the next slide`, SLOW, async () => {
        const person = await open(`#lecture=${lecture}`, { ...PHONE, reducedMotion: "reduce" });
        const problems = [];
        let diagramsSeen = 0;
        for (let isLast = false; !isLast; ) {
            await person.frame();
            const { slide, note } = await person.stage();
            const diagrams = await person.page.evaluate(measureDiagrams);
            const isTooWide = await person.page.locator(".slide-text").evaluate((text) => text.scrollWidth > text.clientWidth + 1);
            const isNextCovered = await person.page.locator(".turns").evaluate((turns) => {
                const { bottom } = turns.getBoundingClientRect();
                return bottom > document.querySelector(".verbs").getBoundingClientRect().top + 1;
            });
            if (isTooWide || isNextCovered || diagrams.some(({ size, wraps, isInside, scrolls }) => size < 9 || wraps || !isInside || scrolls)) {
                problems.push(JSON.stringify({ slide: slide.labels[0], isTooWide, isNextCovered, diagrams }));
            }

            diagramsSeen += diagrams.length;
            isLast = note.nextTurn === "end";
            await turn(person);
        }
        assert.deepEqual(problems, []);
        assert.ok(diagramsSeen >= 2);
        await person.leaves();
    });
}

test("a phone shows the column “commit” on the slide that explains it", async () => {
    const person = await open("#lecture=raft-basics&from=8.4", PHONE);
    await person.page.locator(".slide-text", { hasText: 'The column "commit"' }).waitFor();
    await person.frame();
    assert.equal(await person.page.locator("[data-name='row3commit']").count(), 1);
    assert.equal(await person.page.locator("[data-entry]").count(), 7);
    await person.leaves();
});

test("a very wide diagram scrolls on a phone, and grows again in a larger window", async () => {
    const person = await presents(`## Wide\nText\n~~~text\n${"─".repeat(90)}\n${"x ".repeat(45)}\n~~~`, PHONE);
    assert.deepEqual(await person.page.evaluate(measureDiagrams), [{ size: 9, wraps: false, isInside: true, scrolls: true }]);

    await person.page.setViewportSize({ width: 950, height: 500 });
    await person.frame();
    const [{ size, ...layout }] = await person.page.evaluate(measureDiagrams);
    assert.ok(size > 12);
    assert.deepEqual(layout, { wraps: false, isInside: true, scrolls: false });
    await person.leaves();
});

for (const [name, size] of Object.entries({ laptop: LAPTOP, phone: PHONE })) {
    test(`only a slide with a cluster has its buttons on a ${name}`, async () => {
        const person = await presents("## Text\nNo cluster\n\n## Cluster\n~~~raft\nnodes 3\n~~~\nThree servers", size);
        const controls = person.page.locator("#cluster > footer :is(button, input):visible");
        assert.deepEqual(await controls.allTextContents(), ["More …"]);

        await person.page.getByRole("button", { name: "Next ›" }).click();
        await person.page.locator("[data-verb='c']").waitFor();
        await person.page.getByRole("slider", { name: "Time" }).waitFor();
        await person.leaves();
    });
}

test("a deleted entry stays in the row of its server until it is gone", SLOW, async () => {
    const logs = "logs 1 3 leader t3 / 1 2 2 / 1 3 / 1 3";
    const person = await presents(`## Repair\n~~~raft\n${logs}\nfigure-2\n~~~\nBefore\n~~~raft\nuntil S2 matches S1\n~~~\nAfter`);
    await person.press("PageDown");
    await person.page.locator("[data-name^='gone2-']").first().waitFor({ state: "attached" });

    const overhangs = await person.page.evaluate(async () => {
        const pixels = [];
        for (let shapes; (shapes = document.querySelectorAll("rect[data-name^='gone2-']")).length > 0; ) {
            const row = document.querySelector("[data-row='2']").getBoundingClientRect();
            for (const shape of shapes) {
                const { top, bottom } = shape.getBoundingClientRect();
                pixels.push(Math.max(row.top - top, bottom - row.bottom));
            }
            await new Promise(requestAnimationFrame);
        }
        return pixels;
    });
    assert.deepEqual(overhangs.filter((pixels) => pixels > 1), []);
    await person.leaves();
});

test("“Raft on one page” is printed on the last sheet, and alone", SLOW, async () => {
    const person = await open("#lecture=raft-basics", LAPTOP);
    await person.chooses("Print the slides");
    const paper = await person.page.context().newPage();
    await paper.setContent(await person.page.locator("#printed").getAttribute("srcdoc"));
    const countSheets = async (format) => (await paper.pdf({ format })).toString("latin1").match(/\/Type \/Page\b/g).length;
    const countBoth = async () => [await countSheets("A4"), await countSheets("Letter")];

    const summary = paper.locator(".together").last();
    assert.deepEqual(await summary.locator("h2:visible").allTextContents(), ["Raft on one page"]);
    assert.equal(await summary.evaluate((element) => getComputedStyle(element).breakBefore), "page");

    await summary.evaluate((element) => element.parentElement.replaceChildren(element));
    assert.deepEqual(await countBoth(), [1, 1]);
    await person.leaves();
});

test("a lecturer steers from the menu, and a text reports no earlier violation", async () => {
    const person = await open("#lecture=raft-basics&from=13.2", LAPTOP);
    const { page } = person;
    await page.getByRole("button", { name: "More …" }).click();
    assert.equal(await page.locator(".more h3").first().textContent(), "Lecture");

    await page.getByRole("button", { name: "Go to a slide …" }).click();
    await page.keyboard.type("14.1");
    await person.press("Enter");
    await page.getByRole("heading", { name: "Choosing the timeout" }).waitFor();
    assert.ok(await page.locator(".safety").isHidden());

    await person.press("?");
    assert.match(await page.locator(".dialog:not([hidden])").innerText(), /PgDn[^]*:notes 3\.1[^]*speaker notes[^]*run, pause/);
    await person.leaves();
});

test("a shared question has no Story until it is answered", SLOW, async () => {
    const teacher = await presents("## A\n~~~raft\nnodes 3\nelect 1\nisolate 1\nwrite S1 x=8\nelect 2\nuntil commit 2 at S3\n~~~\nIs x=8 kept?\n- [ ] Yes\n- [x] No");
    const student = await visit(teacher.page.context(), await linkOf(teacher));
    await student.frame();
    assert.doesNotMatch(await student.page.locator("#cluster").innerText(), /lost/);

    await student.page.getByRole("button", { name: "B) No" }).click();
    await student.page.locator(".story", { hasText: "will be lost" }).waitFor();
    await teacher.leaves();
});
