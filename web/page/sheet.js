// Draws shapes into an SVG element. A frame names all its shapes, and only what differs is changed.

/** @import { Box, Point } from "./stage.js" */
/** @typedef {Record<string, string | number | undefined>} Attributes */
/** @typedef {{ size: number, weight?: number, fill?: string, anchor?: "start" | "middle" | "end", isItalic?: boolean }} Letters */
/** @typedef {{ element: SVGElement, attributes: Attributes, text: string }} Shape */

export const SVG = "http://www.w3.org/2000/svg";
/** The same as in style.css. */
export const FONT = '-apple-system, BlinkMacSystemFont, "Segoe UI", Roboto, "Liberation Sans", system-ui, sans-serif';
/** No text is smaller, in pixels. */
export const SMALLEST = 12;
/** The height of a line of text, in units of its size. */
export const LINE = 1.2;

/**
 * Returns the letters of a verdict: a fact that only the user can see. Nothing else is in italics.
 * @param {number} size
 */
export const verdictLetters = (size) => ({ size, weight: 700, fill: "var(--ink)", isItalic: true });

/** The most texts whose widths are remembered. */
const MEASURED = 2000;

/** @type {Map<string, number>} */
const widths = new Map();
const ruler = /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));

/**
 * Returns the width of a text without laying out the page.
 * @param {string} text
 * @param {Letters} letters
 */
export function widthOf(text, { size, weight = 400 }) {
    const name = `${weight} ${text}`;
    let width = widths.get(name);
    if (width === undefined) {
        if (widths.size > MEASURED) {
            widths.clear();
        }
        ruler.font = `${weight} 100px ${FONT}`;
        width = ruler.measureText(text).width / 100;
        widths.set(name, width);
    }
    return width * size;
}

/**
 * Cuts a text until it fits.
 * @param {string} text
 * @param {Letters} letters
 * @param {number} room
 */
export function shortened(text, letters, room) {
    const kept = [...text];
    let shown = text;
    while (widthOf(shown, letters) > room && kept.length > 0) {
        kept.pop();
        shown = kept.length > 0 ? `${kept.join("")}…` : "";
    }
    return shown;
}

/**
 * @param {SVGElement} element
 * @param {Attributes} attributes
 * @param {Attributes} before
 */
function update(element, attributes, before) {
    for (const name in before) {
        if (before[name] !== undefined && attributes[name] === undefined) {
            element.removeAttribute(name);
        }
    }
    for (const name in attributes) {
        const value = attributes[name];
        if (value !== undefined && value !== before[name]) {
            element.setAttribute(name, typeof value === "number" ? `${Math.round(value * 100) / 100}` : value);
        }
    }
}

/**
 * Creates an element of an SVG picture.
 * @param {string} tag
 * @param {Attributes} attributes
 */
export function shape(tag, attributes) {
    const element = document.createElementNS(SVG, tag);
    update(element, attributes, {});
    return element;
}

/** Shapes that lie above those of earlier layers. */
export class Layer {
    #group;
    /** @type {Map<string, Shape>} */
    #before = new Map();
    /** @type {Map<string, Shape>} */
    #drawn = new Map();

    /**
     * @param {SVGElement} svg
     * @param {Attributes} attributes
     */
    constructor(svg, attributes = { "aria-hidden": "true" }) {
        this.#group = svg.appendChild(shape("g", attributes));
    }

    /**
     * Draws a shape. It stays the same element as long as each frame has its name.
     * @param {string} name
     * @param {string} tag
     * @param {Attributes} attributes
     */
    put(name, tag, attributes, text = "") {
        const old = this.#before.get(name);
        const element = old?.element ?? shape(tag, { "data-name": name });
        update(element, attributes, old?.attributes ?? {});
        if (text !== (old?.text ?? "")) {
            element.textContent = text;
        }
        this.#before.delete(name);
        this.#drawn.set(name, { element, attributes, text });
    }

    /**
     * Writes a line of text. `y` is its middle.
     * @param {string} name
     * @param {Point} place
     * @param {string} text
     * @param {Letters} letters
     * @param {Attributes} [more]
     */
    write(name, { x, y }, text, { size, weight = 400, fill = "var(--ink)", anchor = "middle", isItalic = false }, more) {
        const look = { "font-size": size, "font-weight": weight, "font-style": isItalic ? "italic" : undefined, "text-anchor": anchor, fill };
        this.put(name, "text", { x, y: y + size * 0.35, ...look, ...more }, text);
    }

    /** Removes the shapes that this frame has not named, and orders the others. */
    end() {
        for (const { element } of this.#before.values()) {
            element.remove();
        }

        let next = this.#group.firstChild;
        for (const { element } of this.#drawn.values()) {
            if (element === next) {
                next = element.nextSibling;
            } else {
                this.#group.insertBefore(element, next);
            }
        }

        this.#before = this.#drawn;
        this.#drawn = new Map();
    }
}
