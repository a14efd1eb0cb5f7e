// The verbs, the gestures, the Story, the list "More", and the picture for a slide.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { LAPTOP, PHONE, SLOW, open } from "./browser.mjs";

const STILL = { ...LAPTOP, reducedMotion: "reduce" };

/** Opens a paused cluster in which S5 leads. */
async function withLeader(options = STILL) {
    const person = await open("#seed=42", options);
    return person.runs("home", 400);
}

async function centreOf(locator) {
    const { x, y, width, height } = await locator.boundingBox();
    return [x + width / 2, y + height / 2];
}

/** Drags a server. `goal` returns the place at which it is dropped. */
async function drag(person, id, goal) {
    const { mouse } = person.page;
    const [x, y] = await centreOf(person.page.locator(`[data-server="${id}"]`));
    await mouse.move(x, y);
    await mouse.down();
    await mouse.move(x - 20, y);
    await person.frame();
    await mouse.move(...(await goal()), { steps: 3 });
    await mouse.up();
    return (await (await person.frame()).stage()).partition;
}

for (const [device, options] of [["laptop", LAPTOP], ["phone", PHONE]]) {
    test(`on a ${device}, the pointer alone gets two leaders, loses a write, and finds out why`, async () => {
        const person = await withLeader({ ...options, reducedMotion: "reduce" });
        const { page } = person;
        const press = (name) => page.getByRole("group", { name: "Verbs" }).getByRole("button", { name }).click();
        await press("Cut off");
        await press("Write");
        await person.runs(600);
        assert.match(await page.locator("h1").textContent(), /^Two leaders\. Only S\d can reach a majority, so x=1 will be lost\.$/);
        await press("Heal");
        const { now } = await (await person.runs(200)).stage();

        await page.getByRole("region", { name: "Story" }).getByRole("button", { name: /x=1 is lost/ }).click();
        await page.locator(".story .chain").getByText(/^S5 deletes .*x=1/).waitFor();
        assert.ok((await person.stage()).now < now);
        await page.getByRole("button", { name: "Stay at this moment" }).click();
        await page.getByRole("button", { name: "Back to now" }).click();
        await person.until((stage) => stage.runs && stage.now >= now);
        await person.leaves();
    });
}

test("each row of the Story leads to the event that has decided it", async () => {
    const person = await withLeader();
    await person.runs("propose x=1", 100, "crash 5", 500);
    const rows = person.page.locator(".rows > ol > li > button");
    const explained = [];
    for (let place = 0; place < (await rows.count()); place += 1) {
        await rows.nth(place).click();
        const { why, story, now } = await (await person.frame()).stage();
        assert.equal(story.find(({ id }) => id === why.id).at, now);
        assert.equal(await person.page.locator(".rows .later").count(), (await rows.count()) - place - 1);
        explained.push(why.sentence);
    }
    assert.equal(explained.length, 4);
    [/^S5 leads term 1/, /^S5 commits/, /^you crash S5/, /leads term 2/].forEach((words, place) => assert.match(explained[place], words));
    assert.equal(await rows.nth(0).locator("[data-sign$=vote]").count(), 4);
    assert.equal(await rows.nth(2).locator("[data-sign]").getAttribute("data-sign"), "5 stop");
    await person.leaves();
});

test("a server is dragged out of its island, into another one, and back", async () => {
    const person = await withLeader();
    const island = (servers) => () => centreOf(person.page.locator(`[data-island="${servers}"]`));
    assert.deepEqual(await drag(person, 5, island("1,2,3,4,5")), []);
    assert.deepEqual(await drag(person, 5, island("")), [[5], [1, 2, 3, 4]]);
    assert.deepEqual(await drag(person, 1, island("5")), [[1, 5], [2, 3, 4]]);
    assert.deepEqual(await drag(person, 1, () => [40, 120]), [[1], [5], [2, 3, 4]]);
    assert.deepEqual(await drag(person, 1, island("2,3,4")), [[5], [1, 2, 3, 4]]);
    assert.deepEqual(await drag(person, 5, island("1,2,3,4")), []);
    assert.equal((await person.stage()).picture.inspected, null);
    await person.leaves();
});

test("a click cuts a link and restores it, and so do keys", async () => {
    const person = await withLeader();
    const click = async () => {
        await person.page.mouse.click(...(await centreOf(person.page.locator("[data-link='2-5']"))));
        return (await person.stage()).cut;
    };
    // No heartbeat is in the way.
    while ((await person.stage()).messages.length) {
        await person.runs(5);
    }
    assert.deepEqual(await click(), [[2, 5], [5, 2]]);
    assert.deepEqual(await click(), []);
    assert.deepEqual((await (await person.press("x", "3")).stage()).cut, [[3, 5], [5, 3]]);
    await person.leaves();
});

test("a message says what it carries, and a click drops or holds it", async () => {
    const person = await withLeader();
    const { page } = person;
    await person.runs("latency 20..20", 60, "propose x=7", 10);
    const [first, second] = (await person.stage()).messages.filter(({ entries }) => entries > 0);
    assert.ok((await page.locator(".board [data-name^=m]", { hasText: "x=7" }).count()) >= 3);

    for (const [{ id }, verb] of [[first, "Drop"], [second, "Hold"]]) {
        await page.locator(`[data-message="${id}"]`).click();
        await page.getByRole("button", { name: verb, exact: true }).click();
    }
    const { messages, servers } = await (await person.runs(15)).stage();
    assert.deepEqual(messages.filter(({ entries }) => entries > 0).map(({ id }) => id), [second.id]);
    assert.deepEqual(servers.filter(({ lastIndex }) => lastIndex < 2).map(({ id }) => id), [first.to, second.to]);
    await page.locator(".board").getByText("‖ x=7").waitFor();
    await person.leaves();
});

test("the verbs have the words of the terminal, and say why they can do nothing", async () => {
    const person = await withLeader();
    const { page } = person;
    const verbs = await page.locator("[data-verb]").evaluateAll((all) => all.map((verb) => `${verb.dataset.verb} ${verb.firstChild.data}`));
    assert.deepEqual(verbs, ["n Write", "c Crash", "r Restart", "g Timer", "p Cut off", "h Heal", "u Undo"]);
    await page.getByRole("button", { name: "Timer" }).click({ force: true });
    await page.locator("#says").getByText("S5 leads, so it has no election timer").waitFor();
    // The button cuts a server off at once, whereas the key opens the editor. The key also fires a leader's timer.
    const bar = verbs.join("  ").toLowerCase().replace("cut off", "partition");
    await (await person.press("v")).sees(bar);

    await person.follows("#learn=disk&view=cluster");
    const inCourse = (await person.stage()).verbs.map(({ key, label }) => `${key} ${label}`);
    assert.deepEqual(inCourse.filter((verb) => !verbs.includes(verb)), ["C Power off"]);
    await person.leaves();
});

test("“More” can be searched, leaves the cluster free, and has the rules as switches", async () => {
    const person = await withLeader();
    const { page } = person;
    const list = page.getByRole("region", { name: "More" });
    await page.getByRole("button", { name: "More" }).click();
    const [picture, own] = await Promise.all([page.locator(".board"), list].map((element) => element.boundingBox()));
    assert.ok(own.x > picture.x + picture.width);
    await page.keyboard.type("server add");
    await (await person.frame()).press("Enter");
    assert.equal((await (await person.runs(100)).stage()).servers.length, 6);

    await page.getByRole("button", { name: "More" }).click();
    await page.keyboard.type("at most one candidate");
    await list.getByRole("switch", { checked: true }).click();
    assert.deepEqual((await person.stage()).brokenRules, ["one-vote-per-term"]);
    await person.press("Escape");
    await page.getByRole("region", { name: "Rules that are off" }).getByRole("switch", { checked: false }).click();
    assert.deepEqual((await person.stage()).brokenRules, []);
    await person.leaves();
});

test("the program accepts each item of “More”", SLOW, async () => {
    const person = await withLeader();
    const { page } = person;
    await person.press("1");
    await page.getByRole("button", { name: "More" }).click();
    await page.locator(".more [data-do]").first().waitFor();
    const all = await page.locator(".more [data-do]").evaluateAll((items) => items.map(({ dataset }) => dataset.do));
    assert.ok(all.length > 30);
    const refused = await page.evaluate(async (all) => {
        const [{ Lab }, { perform }] = await Promise.all([import("lab"), import("dom")]);
        return all.filter((words) => {
            const lab = new Lab(JSON.stringify({ columns: 80, rows: 24, theme: "dark", seed: 42, embedded: true }));
            lab.runTo(400);
            lab.tap(1);
            perform(lab, words);
            return lab.isError();
        });
    }, all);
    // The program asks for a file with the look of an error.
    assert.deepEqual(refused, [":open (file)"]);
    await person.leaves();
});

test("timers, faults, leases and the state of Figure 2 are shown", async () => {
    const person = await withLeader();
    const { page } = person;
    const { servers, now, longestTimeout } = await (await person.runs("lease on", 500)).stage();
    for (const { id, timer } of servers.filter(({ timer }) => timer)) {
        const share = await page.locator(`[data-name="s${id}timer"]`).evaluate((arc) => parseFloat(arc.getAttribute("stroke-dasharray")) / arc.getTotalLength());
        assert.ok(Math.abs(share - (timer[1] - now) / longestTimeout) < 0.02);
    }
    await person.runs("loss 5>2 30%", "disk 3 50..80");
    for (const words of ["has a lease", "loss 30 %", "disk 80 ms"]) {
        await page.locator(".board").getByText(words).waitFor();
    }
    await page.getByRole("button", { name: "End all faults" }).click();
    await page.locator("#cluster").getByText("loss 30 %").first().waitFor({ state: "detached" });

    await person.press("i", "5");
    await page.getByRole("table", { name: "State" }).getByRole("row", { name: "commitIndex 1 1 1 1 1" }).waitFor();
    await page.getByRole("region", { name: "Details" }).getByText("S1: 2  S2: 2").waitFor();
    await person.leaves();
});

test("servers glide, a new entry lands in its cell, and a deleted one vanishes", SLOW, async () => {
    const person = await withLeader(LAPTOP);
    /** Returns the places that a shape has after some commands, until it rests or is gone. */
    const track = (selector, inputs) =>
        person.page.evaluate(
            async ([selector, inputs]) => {
                const { host } = await import("host");
                const run = (lab, input) => (typeof input === "string" ? lab.command(input) : [lab.command("run"), lab.runTo(JSON.parse(lab.view()).now + input)]);
                host.act((lab) => [...inputs, "pause"].forEach((input) => run(lab, input)));
                const places = new Set();
                for (const end = performance.now() + 1200; performance.now() < end; ) {
                    await new Promise(requestAnimationFrame);
                    places.add(JSON.stringify(document.querySelector(selector)?.getBoundingClientRect()));
                }
                return places.size;
            },
            [selector, inputs],
        );
    assert.ok((await track("[data-server='5']", ["isolate 5"])) > 2);
    assert.ok((await track("[data-name='5-2-1']", ["propose x=1"])) > 2);
    await person.runs(600);
    assert.ok((await track("[data-name='gone5-2-1']", ["heal", 200])) > 2);
    await person.page.emulateMedia({ reducedMotion: "reduce" });
    assert.equal(await track("[data-server='1']", ["isolate 1"]), 1);
    await person.leaves();
});

test("“:export” saves the view on the screen, and the picture stands by itself", SLOW, async () => {
    const person = await withLeader();
    const { page } = person;
    const saved = async (act) => {
        const download = page.waitForEvent("download");
        await act();
        await person.frame();
        return readFile(await (await download).path(), "utf8");
    };
    await person.runs("propose <b>&=1", 100);
    const slide = await saved(() => person.chooses("Save the picture as SVG"));
    assert.doesNotMatch(slide, /var\(|data-server/);
    assert.equal(await saved(() => person.command("export a.svg")), slide);
    assert.notEqual(await saved(() => person.command("lamport b.svg")), slide);
    assert.match(await saved(() => person.press("v").then(() => person.command("export c.svg"))), /Story/);

    const texts = await page.evaluate((slide) => [...new DOMParser().parseFromString(slide, "image/svg+xml").querySelectorAll("text")].map(({ textContent }) => textContent), slide);
    assert.equal(texts[0], "S5 leads term 1, and can reach all voters.");
    assert.equal(texts.filter((text) => text === "<b>&=1").length, 6);
    await person.leaves();
});

test("Enter traces a new leader back to the crash, and each step leads to its moment", async () => {
    const person = await withLeader();
    const { page } = await person.runs("crash 5", 500);
    await page.keyboard.press("Enter");
    await page.locator(".rows li:has(.chain) > button", { hasText: "S4 wins term 2" }).waitFor();

    const steps = page.locator(".chain button");
    const texts = await steps.locator("span").allTextContents();
    [/^You crash S5$/, /^S4 times out .*S5 has stopped/, /^S4 wins term 2 with/].forEach((words, place) => assert.match(texts[place], words));

    await steps.nth(1).click();
    const { now, outcomes } = await (await person.frame()).stage();
    assert.equal(now, outcomes.chain.steps[1].at);
    assert.equal(await steps.nth(1).getAttribute("aria-current"), "step");
    await person.leaves();
});

test("a write that waits says why in its row", async () => {
    const person = await withLeader();
    const { page } = await person.runs("crash 1,2,3", "propose x=1", 200);
    assert.equal(await page.locator(".rows .reason").textContent(), "S5 can reach only S4");
    await person.leaves();
});
