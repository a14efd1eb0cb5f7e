// "You are the server": a server, a message, the question about them, and Figure 2 after the answer.

/** @import { Course, Drill, Shown } from "./stage.js" */

import { make, show } from "dom";
import { huesOf } from "hues";

const hues = huesOf({ servers: [] });

/** @param {Shown} value */
const wordsOf = (value) => (typeof value === "string" ? value : `Terms ${value.terms.join(", ")}`);

/** @param {Shown} value */
function valueOf(value) {
    if (typeof value === "string") {
        return make("span", {}, value);
    }
    const { terms, commit } = value;
    const cells = terms.map((term, place) => {
        const { full, on, pale } = hues(term);
        const style = place < (commit ?? 0) ? `background:${full};color:${on}` : `background:${pale}`;
        return make("span", {}, commit === null ? [] : make("small", {}, `${place + 1}`), make("b", { style }, `${term}`));
    });
    return make("span", { class: "terms", role: "img", "aria-label": wordsOf(value) }, cells);
}

/** @param {Drill["cards"][0]} card */
function cardOf({ title, fields }) {
    const rows = fields.map(({ name, value }) => make("div", {}, make("dt", {}, name), make("dd", {}, valueOf(value))));
    return make("div", { class: "facts" }, make("h2", {}, title), make("dl", { translate: "no" }, rows));
}

/** @param {Drill} drill */
function choicesOf({ choices, right, chosen }) {
    return choices.map((choice, place) => {
        if (right === null) {
            return make("button", { class: "offer", "data-key": `${place + 1}` }, valueOf(choice));
        }
        const isRight = place === right;
        const verdict = make("b", { class: isRight ? "is-right" : "is-wrong" }, isRight ? "✓ right" : "✗ yours");
        // The other wrong choices make room for the steps.
        return make("p", { class: "offer", hidden: !isRight && place !== chosen }, valueOf(choice), verdict);
    });
}

/** @param {Drill["steps"][0]} step */
function stepOf({ question, finding, decides }) {
    return make("li", { "aria-current": decides && "step" }, make("span", {}, question), " ", make("span", {}, finding));
}

/**
 * Returns the question for a listener, or the verdict and the step that decides it.
 * @param {Drill} drill
 */
export function spokenDrill({ question, choices, right, chosen, steps }) {
    if (right === null) {
        return [question];
    }
    const answer = wordsOf(choices[right]);
    const mistake = chosen === null ? "" : `Not quite: you said “${wordsOf(choices[chosen])}”. `;
    const verdict = chosen === right ? `Right: ${answer}.` : `${mistake}The answer: ${answer}.`;
    return [verdict, ...steps.filter(({ decides }) => decides).map((step) => `${step.question} ${step.finding}.`)];
}

/**
 * Shows the question, or hides the element if the step is of another kind.
 * @param {HTMLElement} element
 * @param {Course | null} course
 */
export function drawDrill(element, course) {
    element.hidden = !course?.drill;
    if (!course?.drill) {
        return;
    }
    const { drill, paragraphs, next, buttons } = course;
    const hasChanged = show(element, [drill, paragraphs, next], () => {
        const texts = paragraphs.map(({ kind, text, forButtons }) => make("p", { class: `is-${kind}` }, forButtons ?? text));
        const figure = drill.steps.length ? [make("h2", {}, "Figure 2, for this case"), make("ol", {}, drill.steps.map(stepOf))] : [];
        const names = drill.names.map(([name, meaning]) => make("p", { class: "meaning" }, make("b", { translate: "no" }, name), `: ${meaning}`));
        const onward = next ? make("button", { "data-key": next.key, class: "main" }, next.label) : [];
        return [
            make(
                "div",
                { class: "exercise", tabindex: 0 },
                make("div", { class: "pair" }, drill.cards.map(cardOf)),
                make("h1", {}, drill.question),
                choicesOf(drill),
                make("div", { class: "lesson" }, names, texts, figure),
            ),
            make("nav", { "aria-label": "Drill" }, buttons.map(({ key, label }) => make("button", { "data-key": key }, label)), onward),
        ];
    });
    if (hasChanged) {
        element.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest" });
    }
}
