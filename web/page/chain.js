// The steps from a command to an outcome, beneath its row of the Story. The picture shows the chosen one.

/** @import { Chain, Stage } from "./stage.js" */
/** @typedef {NonNullable<Stage["why"]>} Why */

import { make } from "dom";

/**
 * Returns the rule of an event, with its source.
 * @param {Pick<Why, "rule" | "section">} why
 */
export function ruleOf({ rule, section }) {
    const source = section.replace("thesis", "Ongaro's thesis").replace(/^(?=§|Figure)/, "Raft paper, ");
    return source ? `${rule} (${source})` : rule;
}

/**
 * Returns the buttons that step through a chain and close it.
 * @param {string} look their class
 */
export const chainControls = (look) => [
    make("button", { "data-key": "↑", class: look, "aria-label": "Previous step" }, "↑"),
    make("button", { "data-key": "↓", class: look, "aria-label": "Next step" }, "↓"),
    make("button", { "data-key": "Esc", class: look }, "Back"),
    make("button", { "data-key": "Enter", class: look }, "Stay at this moment"),
];

/**
 * An ancestor of the elements handles clicks on their buttons.
 * @param {Chain} chain
 * @param {Why} why The chosen step.
 */
export function chainOf({ steps, verdict }, why) {
    const remarks = [...why.values, why.otherwise].filter(Boolean).map((text) => make("small", {}, text));
    const items = steps.map(({ id, at, text, isAction }) => {
        const isChosen = id === why.id;
        const look = { class: isAction && "action", "data-visit": id, "aria-current": isChosen && "step" };
        const button = make("button", look, make("time", {}, `${(at / 1000).toFixed(3)} s`), make("span", {}, text));
        return make("li", { class: !isAction && !isChosen && "minor" }, button, make("p", { hidden: !isChosen }, isChosen ? [ruleOf(why), remarks] : []));
    });

    return [make("ol", {}, items), make("strong", {}, verdict ?? ""), make("div", { class: "ways" }, chainControls("link"))];
}
