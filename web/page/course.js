// The course: its progress, its panel, and its lists. Each button presses a key of the program.

/** @import { Hues } from "./hues.js" */
/** @import { Button, Course, Host, Stage } from "./stage.js" */

import { make, perform, set, show } from "dom";
import { coloured } from "sentence";

/**
 * @param {Button} button
 * @param {string} [look] a class
 */
const buttonOf = ({ key, label }, look) => make("button", { "data-key": key, class: look, title: `Key: ${key}` }, label);

/**
 * Returns a paragraph. Each new word in it opens the glossary.
 * @param {Course["paragraphs"][0]} paragraph
 * @param {Hues} hues
 */
function paragraphOf({ kind, text, forButtons }, hues) {
    // A line must not break between a word and its punctuation.
    const parts = (forButtons ?? text).split(/(\*[^*]+\*\S*)/).flatMap((part) => {
        const [before, word, after] = part.split("*");
        const button = make("button", { "data-key": "w", class: "word" }, word);
        return word ? [make("span", { class: "unbroken" }, button, after)] : coloured(before, hues);
    });
    return make("p", { class: `is-${kind}` }, parts);
}

/**
 * Returns the goal of a level, and the switch of its rule. The switch works once the level is won.
 * @param {Course} course
 */
function goalOf({ level, heading, lacksRule }) {
    if (!level) {
        return [];
    }
    const { parts, won, rule, moves, best } = level;
    const items = parts.map(([text, isReached]) => {
        const sign = make("i", { role: "img", "aria-label": isReached ? "Reached:" : "Open:" }, isReached ? "✓" : "");
        return make("li", { class: isReached && "reached" }, sign, text);
    });
    const score = make("small", { hidden: won !== null }, `moves: ${moves} · ★ for ${best}`);

    const key = lacksRule ? won !== null && "Enter" : "b";
    const look = { role: "switch", "aria-checked": `${!lacksRule}`, "aria-disabled": !key && "true", "data-key": key, title: !key && "Reach the goal first" };
    const words = make("span", {}, lacksRule ? "Missing rule: " : "Rule on: ", make("span", {}, rule));
    return [
        make("div", { class: won ? "goal card won" : "goal card" }, make("h2", {}, won ?? heading), make("ul", {}, items), score),
        make("div", { class: "rule" }, make("button", look, make("i"), words)),
    ];
}

/**
 * Returns a dash for each part. A number would look like the one in a link, which has another meaning.
 * @param {[number, number]} part
 */
function dashesOf([part, parts]) {
    const dashes = Array.from({ length: parts }, (_, place) => make("i", { class: place < part && "reached" }));
    return make("span", { class: "dashes", role: "img", "aria-label": `Part ${part} of ${parts}` }, dashes);
}

/**
 * Explains the signs of the page that are new in the first part of the course.
 * @param {Course} course
 */
function signsOf({ knows }) {
    if (!knows.includes("follower")) {
        return "Dots on the lines are messages. Buttons act on the server with the halo.";
    }
    return knows.includes("term") && !knows.includes("client") ? "Each term has its own colour." : "";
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

    /**
     * @param {Stage} stage
     * @param {Hues} hues
     */
    draw({ course }, hues) {
        this.#bar.hidden = !course;
        this.#panel.hidden = !course;
        this.#drawList(course?.list ?? null, course?.buttons ?? []);
        if (!course) {
            return;
        }

        const { title, heading, part, level, lacksRule, paragraphs, choices, next, buttons } = course;
        show(this.#bar, [title, part], () => [make("h2", {}, title), ...(part ? [dashesOf(part)] : [])]);

        // These are in the row of verbs, and the harm is the headline.
        const others = buttons.filter(({ key }) => key !== "?" && key !== "u");
        const texts = paragraphs.filter(({ kind }) => kind !== "harm");
        const isUntouched = level?.moves === 0 && lacksRule && texts.length === 1;
        const help = isUntouched ? "Select a server in the picture, then a button below." : signsOf(course);
        show(this.#panel, [paragraphs, choices, next, others, lacksRule, level], () => {
            const [first, ...rest] = texts.map((paragraph) => paragraphOf(paragraph, hues));
            const answers = choices.map((label, place) => buttonOf({ key: `${place + 1}`, label }, "answer"));
            const how = help ? make("small", {}, help) : [];
            const chip = make("span", { class: "chip bad", hidden: !lacksRule }, "rule off");
            return [
                ...(level ? goalOf(course) : [make("header", { hidden: !part }, make("h2", {}, heading), chip)]),
                make("div", { class: "says", "aria-live": "polite", tabindex: 0 }, first ?? [], answers, rest, how),
                make("div", { class: "onward", hidden: !next }, next ? buttonOf(next, "main") : []),
                make("nav", { "aria-label": "Course" }, others.map((button) => buttonOf(button))),
            ];
        });
    }

    /**
     * @param {Course["list"]} list
     * @param {Button[]} buttons
     */
    #drawList(list, buttons) {
        const element = this.#list;
        const isNew = element.hidden;
        element.hidden = !list;
        if (!list) {
            return;
        }
        const { hasChapters, rows, chosen, title, legend, link } = list;
        const paper = link ? make("a", { href: link, target: "_blank", rel: "noopener" }, "raft.pdf") : [];
        // The key of the open list would only close it.
        const own = hasChapters ? "o" : link ? "R" : "w";
        const others = buttons.filter(({ key }) => key !== own).map((button) => buttonOf(button));
        const lines = () =>
            rows.map(([name, what], place) => {
                const words = [make("b", {}, name), " ", make("span", {}, what)];
                const current = { "aria-current": hasChapters && place === chosen && "true" };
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
                make("p", { class: "dim", hidden: !legend }, `${legend} `, paper),
                make("div", { class: "choices", tabindex: !hasChapters && 0 }, lines()),
                make("nav", { "aria-label": "Lists" }, others),
            ),
        ]);
        if (!hasChapters && (hasChanged || isNew)) {
            // The element is reused, and would keep the place of the list before.
            element.querySelector(".choices")?.scrollTo(0, 0);
        } else if (hasChanged || isNew) {
            element.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest" });
        }
        if (isNew) {
            element.focus();
        }
    }
}
