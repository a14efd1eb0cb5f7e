// The graphical view, with which the page opens: everything here is done with a mouse or a finger.

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";

import { LAPTOP, SLOW, open, sample } from "./browser.mjs";

const AXE = createRequire(import.meta.url).resolve("axe-core/axe.min.js");
const PHONE = { hasTouch: true, isMobile: true, viewport: { width: 390, height: 844 } };

const leads = ({ servers }) => servers.find(({ role }) => role === "leader");

test("a leader is elected, stores a value and crashes; the time line goes back", async () => {
    const person = await open("#seed=42");
    const leader = leads(await person.until(leads)).id;
    await person.page.getByRole("button", { name: "Write" }).click();
    await person.until(({ servers }) => servers.every(({ log }) => log.length > 1));
    await person.page.getByRole("button", { name: "Crash" }).click();
    const { now } = await person.until((stage) => leads(stage) && leads(stage).id !== leader);
    await person.page.getByRole("slider", { name: "Time" }).press("Home");
    const past = await person.until((stage) => stage.now < now);
    assert.ok(past.end >= now);
    await person.leaves();
});

test("a phone opens a scene by touch", async () => {
    const person = await open("#seed=1", PHONE);
    await person.chooses("Scenes");
    await person.page.getByRole("button", { name: "Figure 8" }).tap();
    const { title } = await person.until(({ title }) => title);
    assert.match(title, /Figure 8/);
    await person.leaves();
});

for (const viewport of sample([
    { width: 1024, height: 768 },
    { width: 1440, height: 900 },
    { width: 800, height: 580 },
    { width: 390, height: 844 },
])) {
    test(`at ${viewport.width} × ${viewport.height}, servers stay where they are while time runs`, async () => {
        const person = await open("#seed=42", { viewport });
        const { page } = person;
        await person.lab((lab) => lab.runTo(140));
        const places = () =>
            page.locator("[data-server]").evaluateAll((servers) =>
                servers.map((server) => {
                    const { left, top, bottom } = server.getBoundingClientRect();
                    const pane = document.querySelector(".board").getBoundingClientRect();
                    return { left, top, isInside: top >= pane.top - 1 && bottom <= pane.bottom + 1 };
                }),
            );
        await person.until(({ servers }) => servers.some(({ role }) => role === "candidate"));
        const before = await places();
        assert.ok(before.every(({ isInside }) => isInside));
        for (let times = 0; times < 20; times += 1) {
            await page.waitForTimeout(150);
            assert.deepEqual(await places(), before);
        }
        await person.leaves();
    });
}

for (const [name, size] of [["screen", {}], ["phone", PHONE]]) {
    test(`a ${name} shows the whole logs of Figure 7`, async () => {
        const person = await open("#scene=figure-7", size);
        for (const entry of ["3-1", "3-4", "5-12", "7-11"]) {
            await person.page.locator(`[data-entry='${entry}']`).waitFor();
        }
        await person.leaves();
    });
}

test("earlier entries of a long log can be seen", SLOW, async () => {
    const person = await open("#seed=42");
    const { page } = person;
    await person.until(leads);
    await person.lab((lab) => {
        lab.command("pause");
        for (let value = 1; value <= 40; value += 1) {
            lab.command(`propose x=${value}`);
        }
    });
    const { id } = leads(await person.stage());
    const first = page.locator(`[data-entry='${id}-1']`);
    assert.equal(await first.count(), 0);
    for (let times = 0; times < 12 && !(await first.count()); times += 1) {
        await page.locator("[data-scroll^='-']").click();
        await page.waitForTimeout(100);
    }
    await first.waitFor();
    await first.hover();
    await page.mouse.wheel(0, 100);
    await first.waitFor({ state: "detached" });
    await page.keyboard.press("[");
    await first.waitFor();
    await person.leaves();
});

test("a key that selects a server shows it, and closing it selects the leader again", SLOW, async () => {
    const person = await open("#seed=42");
    const { id } = leads(await person.until(leads));
    const other = (id % 5) + 1;
    await person.press(`${other}`);
    await person.page.getByRole("heading", { name: `S${other} · follower` }).waitFor();
    await person.page.getByRole("button", { name: "Close" }).click();
    await person.until(({ selected }) => selected[0] === id);
    await person.leaves();
});

test("a note that was begun by hand is played to its answer", async () => {
    const person = await open("#scene=figure-8");
    const { page } = person;
    const note = page.getByRole("region", { name: "Note" });
    await note.getByRole("button", { name: "Answer" }).click();
    await note.getByRole("button", { name: "Next" }).click();
    await note.getByRole("button", { name: "Timer of S5" }).click();
    assert.equal(await note.getByRole("button", { name: "Next" }).count(), 0);
    await note.getByRole("button", { name: "Answer" }).click();
    const { servers } = await person.until(({ note }) => note.text.includes("Yes."));
    assert.equal(servers[4].role, "leader");
    await person.leaves();
});

test("a link to a note, and the way back from it, show the cluster of each note", async () => {
    const person = await open("#scene=figure-8&note=4");
    const countCopies = ({ servers }) => servers.filter((server) => JSON.stringify(server.log).includes("x=2")).length;
    assert.equal(countCopies(await person.until(({ note }) => note.number === 4)), 1);

    await person.page.getByRole("button", { name: "Previous note" }).click();
    assert.equal(countCopies(await person.until(({ note }) => note.number === 3)), 3);
    await person.leaves();
});

for (const [name, size] of [["mouse", {}], ["finger", PHONE]]) {
    test(`a lecture needs only its button and a ${name}`, SLOW, async () => {
        const person = await open("#lecture=election,figure-8", size);
        const { page } = person;
        const forward = page.locator(".turns [data-do=PgDn]");
        const titles = new Set();
        for (let turns = 0; turns < 60; turns += 1) {
            const { title, note } = await person.stage();
            titles.add(title);
            if (note.nextTurn === "end") {
                break;
            }
            await forward.click();
            const after = await person.stage();
            if (after.runs) {
                // Also if the scene begins again, the audience keeps seeing the question.
                assert.equal(after.note.number, note.number);
            }
            await page.waitForTimeout(50);
        }
        assert.deepEqual([...titles], ["Elections and commits", "Figure 8"]);
        await forward.waitFor({ state: "detached" });
        assert.equal(await page.locator(".turns [data-do=Space]").count(), 0);
        await person.leaves();
    });
}

/** The colours of the boxes of all log entries. */
const fills = (page) =>
    page.locator("#cluster [data-entry]").evaluateAll((boxes) => boxes.map((box) => box.getAttribute("fill")));
/** Committed entries have the full colour of their term. */
const isFull = (fill) => fill.includes("--term-");

test("a lecture question is not answered by the picture", async () => {
    const person = await open("#lecture=figure-8");
    const { page } = person;
    const answers = page.locator("#cluster svg text", { hasText: /✓|but of term 2|needs 3|commit/ });
    await page.locator(".note").getByText("Is it committed?").waitFor();
    assert.equal(await answers.count(), 0);
    assert.equal(await page.locator("h1").textContent(), "S1 leads term 4.");
    assert.ok(!(await fills(page)).some(isFull));
    await page.getByRole("button", { name: "Answer" }).click();
    await answers.first().waitFor();
    await page.locator(".board", { hasText: /3 copies of x=2, ?but of term 2/ }).waitFor();
    assert.ok((await fills(page)).some(isFull));
    await person.leaves();
});

test("a picture does not say how many votes are needed while a note asks for it", async () => {
    const person = await open("#scene=election");
    const { page } = person;
    const needs = page.locator("#cluster svg text", { hasText: /needs 3/ });
    for (const question of [/What happens when the first one runs out/, /How many does it need/]) {
        await page.locator(".note").getByText(question).waitFor();
        assert.equal(await needs.count(), 0);
        await page.getByRole("button", { name: "Answer" }).click();
        await page.getByRole("button", { name: "Next ›" }).click();
    }
    await person.until(({ note }) => note.number === 3);
    await person.leaves();
});

test("an entry of a superseded leader does not become committed when its successor crashes", async () => {
    const person = await open("#scene=minority-leader");
    const { page } = person;
    await page.getByRole("button", { name: "Hide the notes" }).click();
    await person.press("3");
    const close = page.getByRole("button", { name: "Close" });
    await close.waitFor();
    await person.press("c");
    await page.locator("#cluster svg text", { hasText: "down" }).first().waitFor();
    await close.click();
    await page.locator('[data-entry="1-5"]').waitFor();
    const fill = (entry) => page.locator(`[data-entry="${entry}"]`).getAttribute("fill");
    // S3 is down, so it no longer knows what it has committed.
    for (const [entry, isCommitted] of [["1-4", true], ["1-5", false], ["2-5", false], ["3-5", false]]) {
        assert.equal(isFull(await fill(entry)), isCommitted, entry);
    }
    await person.leaves();
});

test("a candidate's vote for itself counts when it is on disk", async () => {
    const person = await open("#lecture=election");
    const { page } = person;
    await page.getByRole("button", { name: "Answer" }).click();
    await person.until(({ runs, now }) => !runs && now > 0);
    await page.getByRole("button", { name: "Next ›" }).click();
    const words = page.locator(".board");
    await words.filter({ hasText: /saves its ?own vote/ }).waitFor();
    await page.getByRole("button", { name: "Next event" }).click();
    await words.filter({ hasText: "1 vote" }).waitFor();
    await person.leaves();
});

test("the list of scenes has groups, and opens lectures", async () => {
    const person = await open("#seed=42");
    const { page } = person;
    await page.getByRole("button", { name: "Scenes" }).click();
    for (const name of ["Elections", "Snapshots", "Tasks", "Lectures"]) {
        await page.getByRole("dialog").getByRole("heading", { name, exact: true }).waitFor();
    }
    await page.getByRole("button", { name: "15 minutes" }).click();
    await person.until(({ note }) => note?.isLarge);
    await person.leaves();
});

test("a note can be hidden while time runs", async () => {
    const person = await open("#scene=figure-8");
    await person.press("Space");
    await person.page.getByRole("button", { name: "Hide the notes" }).click();
    const { now } = await person.until(({ note }) => !note);
    await person.until((stage) => stage.now > now);
    await person.leaves();
});

test("a click on an entry says why it is there", SLOW, async () => {
    const person = await open("#seed=42");
    await person.until(({ servers }) => servers.every(({ log }) => log.length > 0));
    await person.page.locator("[data-entry='2-1']").click();
    await person.page.getByRole("heading", { name: /^Why\? .*S2/ }).waitFor();
    await person.leaves();
});

test("links, messages, keys and branches are shown beside the picture", SLOW, async () => {
    const person = await open("#seed=42");
    const { page } = person;
    const choose = (name) => person.chooses(name);
    await person.until(leads);

    await choose("Delay and loss of one link");
    await page.getByRole("heading", { name: "Link S" }).waitFor();
    await page.getByRole("button", { name: "Lose more" }).click();
    await page.locator("#cluster").getByText("10 % are lost").waitFor();

    await choose("Drop or hold a message");
    await page.getByRole("heading", { name: /Messages on their way/ }).waitFor();
    await page.getByRole("button", { name: "Close" }).click();

    await choose("Keys");
    await page.getByRole("dialog", { name: "Keys" }).getByText("run, pause").waitFor();
    await page.getByRole("button", { name: "Close" }).click();

    await person.lab((lab) => ["crash leader", "run"].forEach((words) => lab.command(words)));
    const { now } = await person.stage();
    await person.until((stage) => stage.now > now + 20);
    await person.lab((lab) => ["undo", "propose x=1"].forEach((words) => lab.command(words)));
    await choose("Compare runs");
    await page.getByRole("heading", { name: /^Two branches at/ }).waitFor();
    await page.locator(".branches section").first().locator("button:not(.shared)", { hasText: "You write x=1" }).waitFor();
    assert.equal(await page.locator(".branches [data-sign$=win]").count(), 2);
    await page.getByRole("button", { name: "Close" }).click();
    assert.ok(await page.locator("#cluster").isVisible());
    await person.leaves();
});

test("islands are made by taps, and healed again", SLOW, async () => {
    const person = await open("#seed=42", PHONE);
    const { page } = person;
    await person.until(leads);
    await person.chooses("Move servers between groups");
    const { partition } = await person.until(({ partition }) => partition.length === 2);
    const cut = page.getByRole("region", { name: "Question" }).getByRole("button", { name: "Apply" });
    const tap = (id) => page.getByRole("button", { name: new RegExp(`^S${id}, `) }).tap();
    // The leader is alone on its island, and comes back.
    await tap(partition[0][0]);
    await person.frame();
    assert.ok(await cut.isDisabled());
    await tap(partition[0][0]);
    await tap(partition[1][0]);
    await person.until((stage) => stage.partition[0].length !== partition[0].length);
    await cut.tap();
    await person.until(({ open, partition }) => !open && partition.length === 2);
    await page.getByRole("button", { name: "Heal", exact: true }).tap();
    await person.until(({ partition }) => partition.length === 0);
    await person.leaves();
});

test("a third island can be made with keys", SLOW, async () => {
    const person = await open("#seed=42");
    await person.until(leads);
    await person.press("2", "|", "|", "5", "Enter");
    const { partition } = await person.until(({ open, partition }) => !open && partition.length);
    assert.deepEqual(partition, [[2], [1, 3, 4], [5]]);
    await person.page.locator(".board").getByText("3 of 5: a majority").waitFor();
    await person.leaves();
});

test("a link of two servers is cut by a tap on the second one", async () => {
    const person = await open("#seed=42", PHONE);
    await person.lab((lab) => ["node 1", "cut-one-way"].forEach((words) => lab.command(words)));
    await person.page.getByRole("button", { name: /^S3, / }).tap();
    const { cut } = await person.until(({ cut }) => cut.length > 0);
    assert.deepEqual(cut, [[1, 3]]);
    await person.leaves();
});

test("a slider can be dragged while time runs", async () => {
    const person = await open("#seed=42");
    const { page } = person;
    await person.chooses("Delay, loss and timers");
    const slider = page.getByRole("slider", { name: "lost messages" });
    const { x, y, width, height } = await slider.boundingBox();
    await page.mouse.move(x + 10, y + height / 2);
    await page.mouse.down();
    await page.mouse.move(x + width / 2, y + height / 2, { steps: 5 });
    await person.until(({ now }) => now > 0);
    await page.mouse.up();
    const lost = ({ open }) => Number.parseInt(open.help.choices[1][1], 10);
    const stage = await person.until((stage) => lost(stage) > 30);
    assert.match(stage.open.help.details[0], /^No leader lasts/);
    await page.keyboard.press("Escape");
    await person.until(({ open }) => !open);
    await person.leaves();
});

test("reduced motion goes from event to event", async () => {
    const person = await open("#seed=42", { reducedMotion: "reduce" });
    await person.until(({ here }) => here !== null);
    await person.page.getByRole("button", { name: "Pause" }).click();
    await person.page.getByRole("button", { name: "Run" }).waitFor();
    const { now } = await person.until(({ runs }) => !runs);
    await person.page.waitForTimeout(3_000);
    assert.equal((await person.stage()).now, now);
    await person.leaves();
});

async function barriers({ page }) {
    await page.addScriptTag({ path: AXE });
    const { violations } = await page.evaluate(() => globalThis.axe.run());
    return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join("\n  ")}`);
}

test("the text screen has no barriers that axe-core finds", async () => {
    const person = await open("#seed=2&view=text");
    await person.runs(400, "crash leader", 500);
    assert.deepEqual(await barriers(person), []);
    await person.leaves();
});

for (const [colorScheme, size] of sample([["light", {}], ["dark", PHONE]])) {
    test(`the ${colorScheme} surface has no barriers that axe-core finds`, async () => {
        const person = await open("#seed=42", { ...size, colorScheme, reducedMotion: "reduce" });
        const check = async (what) => assert.deepEqual(await barriers(await person.frame()), [], what);
        await check("the first screen");
        await person.runs(400, "propose x=1", 100, "isolate leader", "propose x=2", 600, "loss 5%", "break one-vote-per-term");
        await check("two leaders");
        await person.page.locator(".rows button").last().click();
        await check("an explanation in the past");
        for (const key of ["1", "b", "m", "o", "L", "i", "e"]) {
            await person.press("Escape", key);
            await check(key);
        }
        for (const link of ["#scene=figure-8", "#lecture=figure-8", "#task=two-down&student=Ada", "#learn=5.2", "#quiz=7"]) {
            await person.follows(link);
            await check(link);
        }
        await person.leaves();
    });
}

/** Returns the texts of the picture whose names match. */
async function written(page, names) {
    const all = await page.locator(".board text").evaluateAll((texts) => texts.map(({ dataset, textContent }) => [dataset.name, textContent]));
    return all.filter(([name]) => names.test(name)).map(([, text]) => text);
}

test("a server and the client say only what they know, and verdicts stand beside them", async () => {
    // While the cards move into their groups, the verdicts have less room.
    const person = await open("#seed=42", { ...LAPTOP, reducedMotion: "reduce" });
    const { page } = person;
    await person.runs("notes hide", 1000, "partition 4,5", 1000, "propose 5 x=2", 1);
    // S4 gets the entry, but its answer is lost.
    await person.runs("cut 4>5", 30);

    assert.deepEqual(await written(page, /^(s5role|request0answer)$/), ["pending …", "★ leader"]);
    const verdicts = await page.locator(".board text[font-style=italic]").allTextContents();
    assert.deepEqual(verdicts, ["(x=2 will be lost)", "(S5 is stale)", "(x=2 has 2 copies on disk)"]);

    const tree = await page.getByRole("region", { name: "Cluster" }).ariaSnapshot();
    assert.match(tree, /button "S5, leader, term 1, knows of 1 copy of x=2, needs 3"/);
    assert.match(tree, /Only you know this: S5 is stale/);
    assert.match(tree, /Only you know this: x=2 will be lost/);
    await person.leaves();
});

test("a tied election shows who asks, and who has voted for whom", async () => {
    const person = await open("#seed=3&nodes=7", { ...LAPTOP, reducedMotion: "reduce" });
    const { page } = person;
    await person.runs("notes hide");
    await person.lab((lab) => lab.seek(0));
    await person.runs("elect 1", "elect 3", "elect 6", 6);
    assert.deepEqual((await written(page, /^m\d+text$/)).sort(), ["S1: vote?", "S3: vote?", "S6: vote?"]);

    await person.runs(27);
    for (const { id, votedFor } of (await person.stage()).servers) {
        const words = (await written(page, new RegExp(`^s${votedFor}remark`))).join(" ");
        assert.ok(words.includes(`S${id}`), `S${votedFor} says “${words}”, and lacks S${id}`);
        if (votedFor !== id) {
            assert.match((await written(page, new RegExp(`^s${id}remark`))).join(" "), new RegExp(`for S${votedFor}$`));
        }
    }
    // Among seven servers, one line alone would look as if a candidate had one voter.
    const links = await page.$$eval(".board [data-name^=link]", (all) => all.map((link) => link.dataset.name));
    assert.deepEqual(links, []);
    await person.leaves();
});
