// The course, played with the buttons of the page.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { test } from "node:test";

import { open } from "./browser.mjs";

const AXE = createRequire(import.meta.url).resolve("axe-core/axe.min.js");

/** Plays the course to its end. It runs in the page, because a driver would need minutes. */
async function play(glossary) {
    const { host } = await import("host");
    const course = () => JSON.parse(host.act((lab) => lab.view())).course;
    const all = (selector) => [...document.querySelectorAll(selector)].filter((element) => element.checkVisibility());
    let seed = 1;
    const random = (count) => (seed = (seed * 48271) % 2147483647) % count;
    const [found, steps, verdicts] = [new Set(), new Set(), new Set()];

    async function press(button) {
        button.dispatchEvent(new MouseEvent("click", { bubbles: true }));
        await new Promise(requestAnimationFrame);
        const now = course();
        if (!now) {
            return;
        }
        const labels = all("#cluster [aria-label], #cluster [title]").map((element) => `${element.ariaLabel} ${element.title}`);
        const text = [document.body.innerText, ...labels, ...all("#cluster text").map(({ textContent }) => textContent)].join(" ");
        const place = `${now.chapter[0]}.${now.step[0]}`;
        steps.add(place);
        now.paragraphs.forEach(({ kind }) => verdicts.add(kind));
        for (const forms of glossary.filter(([name]) => !now.knows.includes(name))) {
            const [use] = new RegExp(`.{0,30}\\b(${forms.join("|")})s?\\b`, "i").exec(text) ?? [];
            if (use) {
                found.add(`${place}: ${use}`);
            }
        }
    }
    const named = (label) => all(".course button").find(({ textContent }) => textContent === label);
    const any = (selector) => all(selector)[random(all(selector).length || 1)];

    await press(named("Hint"));
    let tried = "";
    for (let left = 1500; left > 0 && course(); left -= 1) {
        const { chapter, step, choices, next } = course();
        if (choices.length && !next) {
            await press(any(".course .answer"));
        } else if (tried !== `${chapter}${step}` && random(4) === 0) {
            tried = `${chapter}${step}`;
            await press(any(".stack .hit"));
            await press(any(".tools button") ?? named("Hint"));
        } else if (next) {
            await press(named(next.label));
        } else {
            // The hint says which server and which tool the step needs.
            await press(named("Hint"));
            const [, id, tool] = /(?:Select (S\d+).*)?press “(.*)”/i.exec(all(".says p").at(-1).textContent);
            if (id) {
                await press(all(".stack .hit").find(({ ariaLabel }) => ariaLabel.startsWith(id)));
            }
            await press(named(tool));
        }
    }
    return { found: [...found], steps: [...steps], verdicts: [...verdicts], isOver: !course() };
}

test("all chapters can be played with buttons, and no word comes before its explanation", async () => {
    const words = await readFile(new URL("../../assets/course/words.ron", import.meta.url), "utf8");
    const glossary = [...words.matchAll(/name: (".*?")(?:, forms: \[(.*?)\])?/g)].map(([, ...forms]) =>
        JSON.parse(`[${forms.filter(Boolean)}]`),
    );
    const jargon = ["node", "index", "nextIndex", "matchIndex", "AppendEntries", "RequestVote", "propose", "quorum", "ack", "applied", "timeout"];
    const person = await open("");
    await person.page.getByRole("button", { name: "Learn Raft from nothing" }).click();
    await person.page.getByRole("heading", { name: "1. One server" }).waitFor();
    const { found, steps, verdicts, isOver } = await person.page.evaluate(play, [...glossary, jargon]);
    assert.deepEqual(found, []);
    assert.ok(isOver, steps.at(-1));
    assert.equal(steps.filter((step) => step.endsWith(".1")).length, 13);
    assert.ok(verdicts.includes("right") && verdicts.includes("wrong"));
    assert.doesNotMatch(person.page.url(), /learn/);
    await person.page.getByRole("button", { name: "Actions" }).waitFor();
    await person.leaves();
});

test("the course follows the keyboard, and the address follows the course", async () => {
    const person = await open("#learn=1.2", { reducedMotion: "reduce", viewport: { width: 390, height: 664 } });
    const { page } = person;
    const hasFocus = () => page.evaluate(() => Boolean(document.activeElement.closest(".course")));
    await person.press("Shift");
    await page.getByRole("button", { name: "client" }).press("Enter");
    await page.getByRole("dialog", { name: "Words" }).getByText("A program that asks").waitFor();
    await (await person.press("Escape")).frame();
    assert.ok(await hasFocus());
    await page.getByRole("button", { name: "Write" }).press("Space");
    await page.getByRole("button", { name: "Next" }).press("Enter");
    await person.frame();
    assert.ok(await hasFocus());
    // A second Enter must not choose an answer.
    await (await person.press("Enter")).frame();
    assert.match(page.url(), /#learn=one-server\.power-failure$/);
    assert.ok((await person.stage()).course.choices.length > 0);
    await page.reload();
    await page.getByText("step 3 of").waitFor();
    await page.getByRole("button", { name: "Chapters" }).click();
    await page.getByRole("button", { name: /^4\. / }).click();
    await page.waitForURL(/#learn=(?!one-server)[a-z-]+\.[a-z-]+$/);
    await page.addScriptTag({ path: AXE });
    const { violations } = await page.evaluate(() => globalThis.axe.run());
    assert.deepEqual(violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`), []);
    await person.leaves();
});
