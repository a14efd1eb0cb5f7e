// The head of the page: where the user is, which faults are on, and whether all guarantees hold.

/** @import { Fault, Stage } from "./stage.js" */

import { make, say, show } from "dom";
import { serverName } from "names";

/**
 * Returns `0.5` for `500/1000`. A fraction such as `1/40` stays.
 * @param {string} speed
 */
function speedOf(speed) {
    const [numerator, denominator] = speed.split("/").map(Number);
    return numerator > 1 && denominator ? `${numerator / denominator}` : speed;
}

/** @param {Fault} fault */
function nameOf(fault) {
    const site = fault.site === "link" ? `${serverName(fault.at[0])}→${serverName(fault.at[1])} ` : fault.site === "server" ? `${serverName(fault.at)} ` : "";
    return site + fault.words[0];
}

/**
 * Shows the places of the page. The parent of the element handles their clicks.
 * @param {HTMLElement} element
 * @param {Stage} stage
 */
export function drawPlaces(element, { activity, title, course }) {
    const here = course ? activity : title === null ? "play" : "scenes";
    const leave = course?.buttons.find(({ key }) => key === "x")?.key;
    const places = [
        ["course", "Learn", ":learn"],
        ["play", "Play", leave ?? ":nodes 5"],
        ["scenes", "Scenes", "o"],
        ["quiz", "Quiz", ":quiz"],
    ];
    show(element, [here, leave], () =>
        places.map(([name, label, does]) => {
            const isHere = name === here;
            // The playground and the course would begin again.
            return make("button", { class: name === "course" && "learn", "aria-current": isHere && "page", "data-go": (!isHere || name === "scenes") && does }, label);
        }),
    );
}

/**
 * Shows the button that ends an excursion, or hides it.
 * @param {HTMLElement} button
 * @param {string | undefined} origin where the excursion has begun, for example `slide 3.2`
 */
export function drawWayBack(button, origin) {
    button.hidden = !origin;
    say(button, origin ? `Back to ${origin}` : "");
}

/**
 * Shows the faults, the extensions and the speed, if they differ from the usual.
 * @param {HTMLElement} element
 * @param {Stage} stage
 */
export function drawSettings(element, { picture, extensions, speed, shown }) {
    const faults = picture.faults.map(nameOf);
    const others = shown.tools ? [...extensions, ...(speed === "auto" ? [] : [`speed ${speedOf(speed)}`])] : [];
    element.hidden = faults.length + others.length === 0;
    show(element, [faults, others], () => [
        ...faults.map((name) => make("span", { class: "chip bad" }, name)),
        ...(faults.length ? [make("button", { "data-do": ":heal all", class: "link" }, "End all faults")] : []),
        ...others.map((name) => make("span", { class: "chip" }, name)),
    ]);
}

/**
 * @param {HTMLElement} element
 * @param {Stage} stage
 */
export function drawSafety(element, { picture: { isSafe, suspendedChecks } }) {
    const safeText = suspendedChecks ? "partly checked" : "safe ✓";
    const text = isSafe ? safeText : "violated ✗";
    element.classList.toggle("is-bad", !isSafe);
    element.title = suspendedChecks ? `${suspendedChecks}.` : "";
    show(element, text, () => [text]);
}
