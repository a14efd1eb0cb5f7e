// The course: its bar, its panel, and its lists. Each button presses a key of the program.

/// <reference path="modules.d.ts" />
/** @import { Button, Course, Host, Stage } from "./stage.js" */

import { make, perform, set, show } from "dom";
import { colour } from "layout";

/**
 * @param {Button} button
 * @param {string} [look] a class
 */
const buttonOf = ({ key, label }, look) => make("button", { "data-key": key, class: look, title: `Key: ${key}` }, label);

/**
 * Gives servers and terms in a text the colours that they have in the picture.
 * @param {string} text
 */
function coloured(text) {
    return text.split(/\b(S\d+|[Tt]erm \d+)\b/).map((part, place) => {
        const hue = colour(Number(part.slice("term ".length)));
        const style = part.startsWith("S") ? `background:var(--${part})` : `background:var(--tint-${hue})`;
        return place % 2 === 0 ? part : make("span", { class: "object", style }, part);
    });
}

/**
 * Returns a paragraph. Each new word in it opens the glossary.
 * @param {Course["paragraphs"][0]} paragraph
 */
function paragraphOf({ kind, text, forButtons }) {
    // A line must not break between a word and its punctuation.
    const parts = (forButtons ?? text).split(/(\*[^*]+\*\S*)/).flatMap((part) => {
        const [before, word, after] = part.split("*");
        const button = make("button", { "data-key": "w", class: "word" }, word);
        return word ? [make("span", { class: "unbroken" }, button, after)] : coloured(before);
    });
    return make("p", { class: `is-${kind}` }, parts);
}

export class CoursePanel {
    #bar;
    #panel;
    #list;
    #host;

    /**
     * The elements get clicks on `data-key` buttons from their parent.
     * @param {Record<"bar" | "panel" | "list", HTMLElement>} elements
     * @param {Host} host
     */
    constructor({ bar, panel, list }, host) {
        this.#bar = bar;
        this.#panel = panel;
        this.#list = list;
        this.#host = host;
        // The second tap of a double tap would act on the next step, which the learner has not read.
        panel.addEventListener("click", (event) => event.detail > 1 && event.stopPropagation(), true);
    }

    /** @param {Stage} stage */
    draw({ course, selected, servers }) {
        this.#bar.hidden = !course;
        this.#panel.hidden = !course;
        this.#drawList(course?.list ?? null);
        if (!course) {
            return;
        }
        const { title, quiz, chapter, step, lacksRule, paragraphs, choices, tools, wanted, next, buttons } = course;
        show(this.#bar, [title, chapter, step, lacksRule], () => [
            make("h1", {}, quiz === null ? `${chapter[0]}. ${title}` : title),
            make("span", { hidden: quiz !== null }, `step ${step[0]} of ${step[1]}`),
            make("span", { class: "chip bad", hidden: !lacksRule }, "A rule of Raft is off"),
        ]);
        // A new colour must not replace the buttons under a finger.
        for (const { id, role, currentTerm } of servers) {
            const hue = role === "crashed" ? 0 : colour(currentTerm);
            this.#panel.style.setProperty(`--S${id}`, `var(--tint-${hue})`);
        }
        const server = `S${selected?.[0]}`;
        show(this.#panel, [paragraphs, choices, tools, wanted, next, buttons, server], () => {
            const [first, ...others] = paragraphs.map(paragraphOf);
            const answers = choices.map((label, place) => buttonOf({ key: `${place + 1}`, label }, "answer"));
            // The tools wait until the learner has made a prediction.
            const row = { class: "tools", role: "group", hidden: !tools.length || choices.length > 0 };
            return [
                make("div", { class: "says", "aria-live": "polite" }, first ?? [], answers, others),
                make("div", { class: "onward", hidden: choices.length > 0 && !next }, next ? buttonOf(next, "main") : []),
                make(
                    "div",
                    { ...row, "aria-label": `Act on ${server}` },
                    make("b", {}, `${server}:`),
                    tools.map((tool) => buttonOf(tool, tool.key === wanted ? "main" : undefined)),
                ),
                make("nav", { "aria-label": "Course" }, buttons.map((button) => buttonOf(button))),
            ];
        });
    }

    /** @param {Course["list"]} list */
    #drawList(list) {
        const element = this.#list;
        const isNew = element.hidden;
        element.hidden = !list;
        if (!list) {
            return;
        }
        const { hasChapters, rows, chosen } = list;
        const title = hasChapters ? "Chapters" : "Words";
        const lines = () =>
            rows.map(([name, what], place) => {
                const words = [make("b", {}, name), ` ${what}`];
                const current = { "aria-current": place === chosen && "true" };
                // The number of a chapter in a link is not its place in the list.
                const keys = [...Array(Math.abs(place - chosen)).fill(place < chosen ? "↑" : "↓"), "Enter"];
                const on = () => this.#host.act((lab) => keys.forEach((key) => perform(lab, key)));
                return hasChapters ? make("button", { ...current, on }, words) : make("p", current, words);
            });
        set(element, { "aria-label": title });
        const close = { "data-key": "Esc", class: "close", "aria-label": "Close" };
        const hasChanged = show(element, list, () => [
            make(
                "div",
                { class: "form" },
                make("header", {}, make("h2", {}, title), make("button", close, "✕")),
                make("p", { hidden: !hasChapters }, "✓ finished · ★ puzzle solved"),
                make("div", { class: "choices", tabindex: !hasChapters && 0 }, lines()),
            ),
        ]);
        if (hasChanged || isNew) {
            element.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest" });
        }
        if (isNew) {
            element.focus();
        }
    }
}
