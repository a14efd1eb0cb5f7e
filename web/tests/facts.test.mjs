// The picture tells the same facts as the text screen.

import assert from "node:assert/strict";
import { test } from "node:test";

import { open } from "./browser.mjs";

const LARGE = { viewport: { width: 1920, height: 1080 }, reducedMotion: "reduce" };

/** Runs commands in the page. A number lets that many milliseconds pass. */
function run(lab, inputs) {
    for (const input of inputs) {
        if (typeof input === "string") {
            lab.command(input);
        } else {
            lab.tick(0);
            ["speed 1", "run"].forEach((words) => lab.command(words));
            for (let time = 0; time <= input; time += 10) {
                lab.tick(time);
            }
        }
        lab.command("pause");
    }
}

function textScreen(lab) {
    lab.resize(400, 80);
    lab.repaint();
    return JSON.parse(lab.rows()).rows.map(([, runs]) => runs.map(([, , text]) => text).join(""));
}

/** Reads the picture. */
function picture() {
    const all = (selector) => [...document.querySelectorAll(selector)];
    const text = (name) => document.querySelector(`#cluster > .pane [data-name="${name}"]`)?.textContent ?? "";
    const servers = all(".stack .hit").map(({ ariaLabel }) => {
        const id = parseInt(ariaLabel.slice(1), 10);
        const cells = all(`.logs [data-entry^="${id}-"]`).sort((a, b) => a.x.baseVal.value - b.x.baseVal.value);
        const log = cells.map(({ dataset: { name } }) => `${text(`${name}t`).slice(5)} ${text(`${name}v`).replace("≠ ", "")}`);
        const sets = all(".members:not([hidden]) p").find(({ textContent }) => new RegExp(`^(?!For)|^For[^:]* S${id}\\b`).test(textContent));
        return {
            id,
            role: text(`s${id}r0`),
            term: text(`s${id}term`),
            values: text(`s${id}values`),
            log,
            sets: sets && [...sets.querySelectorAll("b")].map(({ textContent }) => textContent),
        };
    });
    return { servers, requests: all(".request").map(({ textContent }) => textContent) };
}

/** Returns the sets of a cell such as `{1-3}>{3-5}+6`. */
function setsOf(cell) {
    const range = (_, first, last) => Array.from({ length: last - first + 1 }, (_, step) => Number(first) + step).join(" ");
    return cell.replace(/^\d+ /, "").replace(/(\d+)-(\d+)/g, range).match(/\d[\d ]*/g).map((ids) => ids.replace(/\d+/g, "S$&"));
}

/** Compares one moment. Adds the kinds of facts that it had to `seen`. */
function compare({ servers, requests }, rows, seen) {
    const screen = rows.join("\n");
    const last = screen.includes("term commit last") ? " +\\d+" : "";
    for (const { id, role, term, values, log, sets } of servers) {
        const about = `S${id} in\n${screen.replace(/ {9,}|─{9,}/g, "   ")}`;
        const heading = new RegExp(`^│.S${id} (\\S) ([a-z -]+?) +(\\d+) +[-\\d]+${last}`);
        const line = rows.find((line) => heading.test(line));
        const [, sign, words, number] = heading.exec(line);
        const outside = words === "not a member";
        assert.equal(role[0], outside ? "–" : sign.replace("✗", "✕").replace("☆", "★"), about);
        assert.equal(term, `term ${number}`, about);
        const card = new RegExp(`[╭┏].S${id} [─━]+ term ${number} [╮┓]`);
        const row = rows.findIndex((line) => card.test(line));
        const { 0: edge, index } = card.exec(rows[row]);
        const below = rows[row + 2].slice(index, index + edge.length);
        // In an election, a card has the votes instead.
        if (!/ votes?d? /.test(below)) {
            assert.equal(values, /\w=\d+( \w=\d+)*( \+\d+)?/.exec(below)?.[0] ?? "", about);
        }
        const cells = line.replace(heading, "").match(/\d+ (no-op|\w=\d+|\{[-\d {}>+]*?(?=[…~≠]| {2}))/g) ?? [];
        assert.equal(log.length > 0, cells.length > 0, about);
        log.forEach((cell, place) => assert.ok(cells.at(place - log.length)?.startsWith(cell.replace("…", "")), `${cell} of ${about}`));
        const latest = cells.findLast((cell) => cell.includes("{"));
        if (latest && sets) {
            assert.deepEqual(sets, setsOf(latest), about);
        }
        const kinds = { outside, joint: sets && latest?.includes(">"), snapshot: line.includes("snapshot"), values };
        Object.keys(kinds).filter((kind) => kinds[kind]).forEach((kind) => seen.add(kind));
    }
    const top = rows.findIndex((row) => row.startsWith("│╭ client"));
    const card = top < 0 ? [] : rows.slice(top + 1, top + 3).map((row) => row.split("│")[2].trim());
    // The card names no server, because a line leads to it.
    const asked = requests.map((request) => request.replace(/[…✓✕] /, "").replace(/ → S\d+/, ""));
    assert.deepEqual(asked.slice(-2), card.filter(Boolean).map((row) => row.replace(/ +/g, " ")));
}

test("in random runs, the picture has the facts of the text screen", async () => {
    const person = await open("#seed=1", LARGE);
    const seen = new Set();
    for (let seed = 1; seed <= 3; seed += 1) {
        let state = seed * 7919;
        const random = (count) => 1 + ((state = (state * 48271) % 2147483647) % count);
        await person.follows(`#nodes=4&seed=${seed}&note=0`);
        await person.lab((lab) => [lab.command("pause"), lab.seek(0)]);
        await person.lab(run, [800, "propose x=0", "join", 300]);
        for (let step = 1; step <= 14; step += 1) {
            const id = random(5);
            const others = [1, 2, 3, 4, 5].filter((other) => other !== id && random(4) > 1);
            const commands = [`propose ${"xy"[step % 2]}=${step}`, `read ${id} x`, `snapshot ${id}`, `crash ${id}`, `restart ${id}`];
            const command = step % 5 === 1 ? `reconfigure ${others.join(",")}` : commands[random(commands.length) - 1];
            await person.lab(run, [command, step % 5 === 1 ? 0 : 20 * random(15)]);
            await (await person.frame()).frame();
            compare(await person.page.evaluate(picture), await person.lab(textScreen), seen);
        }
    }
    assert.deepEqual([...seen].sort(), ["joint", "outside", "snapshot", "values"]);
    await person.leaves();
});

test("the picture shows timers, progress, leases and the state of Figure 2", async () => {
    const person = await open("#seed=42&note=0", LARGE);
    const { page } = person;
    const named = (name) => page.locator(`[data-name="${name}"]`);
    await person.lab(run, ["lease on", 900]);
    await person.frame();
    const place = await named("s1name").boundingBox();
    await person.lab(run, ["propose x=1", 200]);
    await page.getByText("✓ ok").waitFor();
    assert.deepEqual(await named("s1name").boundingBox(), place);
    const { servers, longestTimeout } = await person.stage();
    const leader = servers.find(({ role }) => role === "leader");
    for (const { id, timer } of servers.filter(({ timer }) => timer)) {
        const share = await named(`s${id}way`).evaluate((arc) => arc.getTotalLength() / (2 * Math.PI * -arc.getPointAtLength(0).y));
        assert.ok(Math.abs(share - (timer[1] - timer[0]) / longestTimeout) < 0.02);
        assert.equal(await named(`next${id}`).getAttribute("data-index"), "3");
        assert.equal(await named(`match${id}`).getAttribute("data-index"), "2");
    }
    await named(`s${leader.id}lease`).waitFor();
    await page.locator(".extensions").getByText("leases").waitFor();
    await person.press("i");
    await page.getByRole("table", { name: "State" }).getByRole("row", { name: "commitIndex 2 2 2 2 2" }).waitFor();
    await page.getByRole("button", { name: "Logs only" }).click();
    assert.ok(await page.locator(".ring").isHidden());
    await person.leaves();
});

test("Actions can read, join, take a snapshot, break a rule and crash", async () => {
    const person = await open("#seed=42", LARGE);
    const { page } = person;
    await person.lab(run, [900]);
    for (const [name, typed, isDone] of [
        ["Read x", "", ({ requests }) => requests[0]?.sent === "read x"],
        ["Join", "", ({ servers }) => servers.length === 6],
        ["Take a snapshot", "2\n", ({ story }) => story.some(({ headline }) => /snapshot/.test(headline))],
        ["Break a rule", "one-vote-per-term\n", ({ brokenRules }) => brokenRules.length],
        ["Crash the leader", "", ({ servers }) => servers.some(({ role }) => role === "crashed")],
    ]) {
        await page.getByRole("button", { name: "Actions" }).click();
        await page.locator("#menu").getByRole("button", { name }).click();
        await page.keyboard.type(typed);
        await person.lab(run, [100]);
        await person.until(isDone);
    }
    await person.leaves();
});
