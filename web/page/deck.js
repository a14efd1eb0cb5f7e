// The slides of a lecture: their title, their text, and printing them.

/** @import { Lab, Slide } from "./stage.js" */
/**
 * The picture of a presented slide: `wide` below a caption, and `narrow` beside a text. It is `null` for the usual
 * picture.
 * @typedef {"wide" | "narrow" | null} Projection
 */

import { say } from "dom";
import { slideText } from "lab";

/** The sizes of a text, in units of the page's. The largest one that fits is taken. A longer text scrolls. */
const SIZES = [2.1, 1.9, 1.7, 1.55, 1.4];
/** A text without a cluster can be larger, and a caption must leave its room to the picture. */
const SIZES_ALONE = [2.5, 2.3, ...SIZES];
const SIZES_ABOVE = [1.9, 1.7];
/** The smallest size beside a cluster that can give way. */
const SMALLEST_BESIDE = 1.55;
/** The pixels of the smallest letters in a text diagram. One that is still too wide scrolls sideways. */
const SMALLEST_DIAGRAM = 9;
/** Milliseconds for which the controls stay after the mouse has moved. */
const LINGER = 2500;

/** The windows that have room for a projected picture. */
const PROJECTOR = "(orientation: landscape) and (min-width: 1000px) and (min-height: 600px)";

export class Deck {
    /** @type {Projection} */
    projection = null;

    #isPresented = false;
    #hasPanels = false;
    #surface;
    #title;
    #text;
    /** @type {Slide | null} */
    #slide = null;
    /** @type {string | null | undefined} */
    #version;
    #resting = 0;

    /**
     * @param {HTMLElement} surface
     * @param {HTMLElement} title
     * @param {HTMLElement} text
     */
    constructor(surface, title, text) {
        this.#surface = surface;
        this.#title = title;
        this.#text = text;

        // A picture has no size until it is decoded. Its event does not bubble.
        text.addEventListener("load", () => this.#fit(), true);
        text.addEventListener("scroll", () => this.#markRest());
        new ResizeObserver(() => this.#fit()).observe(surface);
        surface.addEventListener("pointermove", () => this.#showControls());
    }

    #showControls() {
        const { classList } = this.#surface;
        classList.toggle("pointing", true);
        clearTimeout(this.#resting);
        this.#resting = setTimeout(() => classList.remove("pointing"), LINGER);
    }

    /**
     * @param {Slide | null} slide
     * @param {Partial<Lab>} lab
     * @param {{ isPresented: boolean, hasPanels: boolean }} view `hasPanels` is true if more than the text needs the side
     */
    draw(slide, lab, { isPresented, hasPanels }) {
        const before = this.#slide;
        const hasOtherView = isPresented !== this.#isPresented || hasPanels !== this.#hasPanels;
        this.#isPresented = isPresented;
        this.#hasPanels = hasPanels;
        this.#slide = slide;
        const { classList } = this.#surface;
        classList.toggle("bare", Boolean(slide?.isBare));
        classList.toggle("asking", Boolean(slide?.hidesStory));
        classList.toggle("cover", Boolean(slide?.isCover));
        this.#title.hidden = !slide?.title;
        say(this.#title, slide?.title ?? "");

        const isNew = slide?.version !== this.#version;
        if (isNew) {
            this.#version = slide?.version;
            this.#text.hidden = !slide?.version;
            // The program has written every tag, and escaped the lecture: see export/html.rs in the crate `screen`.
            this.#text.innerHTML = slide?.version ? slideText(lab) : "";
            this.#text.scrollTop = 0;
        }
        if (isNew || hasOtherView || slide?.cluster !== before?.cluster || slide?.title !== before?.title) {
            this.#fit();
        }
    }

    /**
     * Scrolls a text that is too long even in the smallest size. Returns false at its end.
     * @param {1 | -1} direction
     */
    scroll(direction) {
        const text = this.#text;
        const before = text.scrollTop;
        text.scrollTop += direction * text.clientHeight * 0.85;
        return Math.abs(text.scrollTop - before) > 1;
    }

    #fit() {
        const { dataset, classList } = this.#surface;
        const slide = this.#slide;
        const isProjected = slide !== null && this.#isPresented && matchMedia(PROJECTOR).matches;
        classList.toggle("projected", isProjected);
        this.projection = isProjected ? "narrow" : null;
        if (!slide) {
            delete dataset.slide;
            return;
        }

        if (slide.cluster !== "hidden") {
            if (isProjected && !this.#hasPanels && this.#isCaption() && this.#place("above", SIZES_ABOVE) > 0) {
                this.projection = "wide";
                return;
            }
            if (this.#place("beside", SIZES) >= SMALLEST_BESIDE || slide.cluster === "shown") {
                return;
            }
        }
        this.#place("alone", isProjected ? SIZES_ALONE : SIZES);
    }

    /** True if the text has only paragraphs and choices. */
    #isCaption() {
        return this.#text.querySelector(":scope > :not(p, .choices), img") === null;
    }

    /**
     * Puts the text into a layout, in the largest size that fits. Returns that size, or 0 if none fits.
     * @param {"above" | "beside" | "alone"} layout
     * @param {number[]} sizes
     */
    #place(layout, sizes) {
        this.#surface.dataset.slide = layout;
        const text = this.#text;
        const diagrams = text.querySelectorAll("pre");
        const fits = () => text.scrollHeight <= text.clientHeight + 1 && text.scrollWidth <= text.clientWidth + 1;

        text.classList.remove("scrolls");
        diagrams.forEach(resetDiagram);
        const fitting = sizes.find((size) => {
            text.style.setProperty("--size", `${size}`);
            return fits();
        });

        // A projector wraps long lines instead: the last row can't read small letters, and a clicker can't scroll sideways.
        if (!fitting && !this.projection) {
            diagrams.forEach(shrinkDiagram);
        }

        // A text that scrolls must be within reach of the keyboard.
        const scrolls = !fits();
        text.tabIndex = scrolls ? 0 : -1;
        text.classList.toggle("scrolls", scrolls);
        this.#markRest();
        return fitting ?? 0;
    }

    /** Shows a sign while the end of the text is out of sight. */
    #markRest() {
        const { scrollTop, clientHeight, scrollHeight, classList } = this.#text;
        classList.toggle("goes-on", scrollTop + clientHeight < scrollHeight - 2);
    }
}

/**
 * Undoes `shrinkDiagram`.
 * @param {HTMLElement} diagram
 */
function resetDiagram(diagram) {
    diagram.style.removeProperty("font-size");
    diagram.classList.remove("too-wide");
    diagram.removeAttribute("tabindex");
}

/**
 * Fits a text diagram or a listing into the width of its text. Wrapped lines would destroy a diagram.
 * @param {HTMLElement} diagram
 */
function shrinkDiagram(diagram) {
    const room = diagram.parentElement?.clientWidth ?? 0;

    // Browsers round the width of each letter, so the right size can't be computed from one measurement.
    let size = Number.parseFloat(getComputedStyle(diagram).fontSize);
    while (diagram.offsetWidth > room && size > SMALLEST_DIAGRAM) {
        size = Math.max(SMALLEST_DIAGRAM, size - 0.5);
        diagram.style.fontSize = `${size}px`;
    }

    if (diagram.offsetWidth > room) {
        diagram.classList.add("too-wide");
        diagram.tabIndex = 0;
    }
}

/**
 * Opens the browser's dialog for printing a whole page.
 * @param {string} html
 */
export function printPage(html) {
    document.getElementById("printed")?.remove();

    const frame = document.createElement("iframe");
    frame.id = "printed";
    frame.title = "The slides for printing";
    frame.inert = true;
    frame.sandbox.add("allow-same-origin", "allow-modals");
    frame.srcdoc = html;
    frame.addEventListener("load", () => frame.contentWindow?.print());
    document.body.append(frame);
}
