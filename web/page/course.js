// The course: its progress, its lesson above the picture, the goal of a level, and its lists.
// Each button presses a key of the program.

/** @import { Hues } from "./hues.js" */
/** @import { Button, Course, Host, Stage } from "./stage.js" */

import { make, perform, set, show } from "dom";
import { coloured } from "sentence";

/** A headline with more letters is smaller, so that the picture keeps its room. */
const LONG = 170;

/**
 * @param {Button} button
 * @param {string} [look] a class
 */
const buttonOf = ({ key, label }, look) => make("button", { "data-key": key, class: look, title: `Key: ${key}` }, label);

/**
 * Returns a paragraph. Each new word in it opens the glossary.
 * @param {Course["paragraphs"][0]} paragraph
 * @param {Hues} hues
 * @param {boolean} isHeadline
 */
function paragraphOf({ kind, text, forButtons }, hues, isHeadline) {
    // A line must not break between a word and its punctuation.
    const parts = (forButtons ?? text).split(/(\*[^*]+\*\S*)/).flatMap((part) => {
        const [before, word, after] = part.split("*");
        const button = make("button", { "data-key": "W", class: "word" }, word);
        return word ? [make("span", { class: "unbroken" }, button, after)] : coloured(before, hues);
    });
    return make(isHeadline ? "h1" : "p", { class: text.length > LONG ? `is-${kind} long` : `is-${kind}` }, parts);
}

/**
 * Returns the paragraphs of a step, and the one that is its headline.
 * @param {Course} course
 */
export function lessonOf({ paragraphs, level, lacksRule, heading, task }) {
    const harm = paragraphs.find(({ kind }) => kind === "harm");
    if (level && lacksRule) {
        const headline = harm ?? { kind: "text", text: `${heading}.`, forButtons: null };
        return { headline, texts: [headline, ...paragraphs.filter((paragraph) => paragraph !== harm)] };
    }

    // The task has its button.
    const texts = paragraphs.filter(({ kind }) => !task || kind !== "task");
    return { headline: harm ?? texts.find(({ kind }) => kind === "text") ?? texts[0], texts };
}

/**
 * Returns the goal of a level, and the switch of its rule. The switch works once the level is won.
 * @param {Course} course
 */
function goalOf({ level, lacksRule }) {
    if (!level) {
        return [];
    }
    const { parts, won, rule, moves, best } = level;
    const items = parts.map(([text, isReached]) => {
        const sign = make("i", { role: "img", "aria-label": isReached ? "Reached:" : "Open:" }, isReached ? "✓" : "");
        return make("li", { class: isReached && "reached" }, sign, text);
    });
    const score = make("small", { hidden: won !== null }, `moves: ${moves} · fewest possible: ${best}`);

    const key = lacksRule ? won !== null && "Enter" : "b";
    const look = { role: "switch", "aria-checked": `${!lacksRule}`, "aria-disabled": !key && "true", "data-key": key, title: !key && "Reach the goal first" };
    const words = make("span", {}, lacksRule ? "Missing rule: " : "Rule on: ", make("span", {}, rule));
    return [
        make("div", { class: won ? "goal card won" : "goal card" }, make("h2", {}, won ?? "You win if"), make("ul", {}, items), score),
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
    #puzzle;
    #others;
    #list;
    #host;

    /**
     * The elements get clicks on `data-key` buttons from their parent.
     * @param {(selector: string) => HTMLElement} find
     * @param {Host} host
     */
    constructor(find, host) {
        this.#bar = find(".progress");
        this.#panel = find(".course");
        this.#puzzle = find(".puzzle");
        this.#others = find(".others");
        this.#list = find(".lists");
        this.#host = host;
        // The second tap of a double tap would act on the next step, which the learner has not read.
        this.#panel.addEventListener("click", (event) => event.detail > 1 && event.stopPropagation(), true);
    }

    /**
     * @param {Stage} stage
     * @param {Hues} hues
     */
    draw({ course }, hues) {
        this.#bar.hidden = !course;
        this.#panel.hidden = !course;
        this.#others.hidden = !course;
        this.#puzzle.hidden = !course?.level;
        this.#drawList(course?.list ?? null, course?.buttons ?? []);
        if (!course) {
            return;
        }

        const { title, heading, part, level, lacksRule, paragraphs, choices, task, next, buttons } = course;
        const chip = make("span", { class: "chip bad", hidden: !lacksRule || Boolean(level) }, "rule off");
        show(this.#bar, [title, part, lacksRule], () => [make("h2", {}, title), chip, ...(part ? [dashesOf(part)] : [])]);
        show(this.#puzzle, [level, lacksRule], () => goalOf(course));

        // These are in the row of verbs.
        const others = buttons.filter(({ key }) => key !== "?" && key !== "u");
        show(this.#others, others, () => others.map((button) => buttonOf(button)));

        const isUntouched = level?.moves === 0 && lacksRule && paragraphs.length === 1;
        const help = isUntouched ? "Select a server in the picture, then a button below." : signsOf(course);
        const onward = next ?? task;
        const hasChanged = show(this.#panel, [heading, paragraphs, choices, onward, help, lacksRule], () => {
            const { headline, texts } = lessonOf(course);
            const said = texts.map((paragraph) => paragraphOf(paragraph, hues, paragraph === headline));
            const isProse = !level && headline?.kind === "text" && texts.filter(({ kind }) => kind === "text").length > 1;
            const answers = choices.map((label, place) => buttonOf({ key: `${place + 1}`, label }, "answer"));
            return [
                make("div", { class: isProse ? "says prose" : "says" }, said, help ? make("small", {}, help) : []),
                make("div", { class: "onward" }, answers, onward ? buttonOf(onward, "main") : []),
            ];
        });
        if (hasChanged) {
            // In a low window, the text scrolls. A hint that the learner has asked for stands at its end.
            const says = /** @type {Element} */ (this.#panel.firstElementChild);
            says.scrollTo(0, paragraphs.at(-1)?.kind === (level ? "task" : "hint") ? says.scrollHeight : 0);
        }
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
        const own = hasChapters ? "o" : link ? "R" : "W";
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
