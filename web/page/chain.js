// The steps from a command to an outcome. Each one leads to its moment.

/** @import { Chain } from "./stage.js" */

import { make } from "dom";

/**
 * An ancestor of the elements handles clicks on `data-visit` buttons.
 * @param {Chain} chain
 * @param {number | null} chosen The ID of the step whose rule is shown.
 */
export function chainOf({ steps, verdict }, chosen) {
    const items = steps.map(({ id, at, text, section, isAction }) => {
        const look = { class: isAction && "action", "data-visit": id, "aria-current": id === chosen && "step" };
        const parts = [make("time", {}, `${(at / 1000).toFixed(3)} s`), make("span", {}, text), make("small", {}, section)];
        return make("li", {}, make("button", look, parts));
    });
    const chain = make("div", { class: "chain" }, make("ol", {}, items), ...(verdict ? [make("strong", {}, verdict)] : []));

    // A phone has no room for all steps.
    requestAnimationFrame(() => chain.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest" }));
    return chain;
}
