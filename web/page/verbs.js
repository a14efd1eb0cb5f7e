// The row of verbs.

/** @import { Stage } from "./stage.js" */

import { chainControls } from "chain";
import { make, show } from "dom";
import { serverName } from "names";

/**
 * Shows the verbs. The parent of the element handles their clicks.
 * @param {HTMLElement} element
 * @param {Stage} stage
 * @param {{ wanted: string | undefined, hasMore: boolean }} look the key of the suggested verb, and whether "More" is open
 */
export function drawVerbs(element, { verbs, selected, servers, course, outcomes }, { wanted, hasMore }) {
    const subject = verbs.length && selected && servers.length > 1 ? serverName(selected[0]) : "";
    const hint = course?.buttons.find(({ key }) => key === "?");

    const hasChain = Boolean(outcomes.chain);
    show(element, [verbs, subject, wanted, hasMore, hint, Boolean(course), hasChain], () => {
        const buttons = verbs.map(({ key, label, presses, refusal }) => {
            const look = { class: key === wanted && !refusal && "main", "aria-disabled": refusal !== null && "true", title: refusal ?? undefined };
            return make("button", { "data-verb": key, "data-do": presses, ...look }, label, make("kbd", { "aria-hidden": "true" }, key));
        });
        const more = make("button", { "data-page": "more", "aria-expanded": `${hasMore}` }, "More …");
        const help = hint ? [make("button", { "data-key": hint.key }, hint.label)] : [];
        // An upright screen shows these in place of the verbs.
        const controls = hasChain ? chainControls("of-chain") : [];
        return [make("b", { title: "The verbs act on this server" }, subject), ...buttons, ...(course ? help : [more]), ...controls];
    });
}
