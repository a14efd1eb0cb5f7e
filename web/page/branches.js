// Two branches of a run at the same time, side by side: their logs, and what happened in them.

import { smallOf } from "board";
import { say } from "dom";
import { huesOf } from "hues";
import { Logs } from "logs";
import { Motion } from "motion";
import { Layer, SMALLEST } from "sheet";
import { Story } from "story";
import { drawTable } from "table";

const MARKUP = `<header><h2></h2>
    <button data-key="↑" aria-label="Previous event">|◀&#xfe0e;</button>
    <button data-key="↓" aria-label="Next event">▶&#xfe0e;|</button>
    <span class="columns"><button data-steps="-3">Earlier entries</button> <button data-steps="3">Later entries</button></span>
    <button data-key="Enter">Go to the other branch</button>
    <button data-key="Esc" class="close" aria-label="Close">✕</button></header>
<div class="sides"><section></section><section></section></div>`;

const seconds = (milliseconds) => `${(milliseconds / 1000).toFixed(3)} s`;

/**
 * Returns what the logs need to know of a server in a branch.
 * @param {import("./stage.js").Server} server
 */
function figureOf({ id, role, commitIndex }) {
    const isDown = role === "crashed";
    const standing = isDown ? "down" : role;
    return { id, standing, role: { standing, words: [standing] }, roleVerdict: null, hasTerm: true, commit: isDown ? null : commitIndex, isSaving: false };
}

export class Branches {
    #element;
    #sides;

    constructor(element, redraw) {
        this.#element = element;
        element.innerHTML = MARKUP;
        this.#sides = [...element.querySelectorAll("section")].map((side) => {
            side.innerHTML = `<h3></h3><svg aria-hidden="true"></svg><div class="for-screen-readers"></div><div class="told"></div>`;
            const svg = side.querySelector("svg");
            const story = new Story(side.querySelector(".told"));
            return { side, story, logs: new Logs(), layers: { logs: new Layer(svg), flying: new Layer(svg) } };
        });
        for (const button of element.querySelectorAll("[data-steps]")) {
            button.addEventListener("click", () => {
                this.#sides.forEach(({ logs }) => logs.scroll(Number(button.dataset.steps)));
                redraw();
            });
        }
    }

    /** Shows the branches, `Branches` in src/ui/stage/branches.rs. Nothing hides them. */
    draw(branches, rows) {
        this.#element.hidden = !branches;
        if (!branches) {
            return;
        }
        const { now, differFrom, sides } = branches;
        const difference = differFrom === null ? "no difference so far" : `they differ from ${seconds(differFrom)} on`;
        say(this.#element.querySelector("h2"), `Two branches at ${seconds(now)}: ${difference}`);
        const unit = Number.parseFloat(getComputedStyle(this.#element).fontSize);
        const hues = huesOf({ servers: sides.flatMap(({ servers }) => servers) });
        for (const [number, { side, story, logs, layers }] of this.#sides.entries()) {
            const { name, servers, first } = sides[number];
            say(side.querySelector("h3"), name);
            const svg = side.querySelector("svg");
            const figures = servers.map(figureOf);
            const pen = { layers, motion: new Motion(), hues, unit, small: smallOf(unit), smallest: SMALLEST, seats: new Map() };
            const moment = { servers, first, figures, groups: [servers.map(({ id }) => id)], hasCommits: true, isQuiet: true };
            logs.draw(pen, moment, { x: 0, y: 0, width: svg.clientWidth, height: svg.clientHeight }, true);
            Object.values(layers).forEach((layer) => layer.end());
            drawTable(side.querySelector("div"), { servers, picture: { servers: figures, hasLogs: true, hasCommits: true } });
            story.draw({ outcomes: { rows: rows[number] }, servers }, hues);
            // A row leads to a moment only in the branch that is shown.
            side.querySelectorAll("[data-visit]").forEach((row) => (row.disabled = true));
        }
        this.#element.querySelector(".columns").hidden = !this.#sides.some(({ logs }) => logs.scrolls);
    }
}
