// The picture as an SVG file, for a slide.

import { FONT, SVG, shape, shortened, widthOf } from "sheet";

/** The shapes that only take clicks. */
const INVISIBLE = "[data-server], [data-link], [data-row], [data-scroll]";

/**
 * Returns the picture below its headline. It needs no style sheet.
 * @param {SVGSVGElement} svg
 * @param {string} headline
 */
export function slideOf(svg, headline) {
    const style = getComputedStyle(svg);
    const unit = Number.parseFloat(style.fontSize);
    const width = svg.clientWidth + 2 * unit;
    const height = svg.clientHeight + 4.5 * unit;

    const picture = shape("g", { transform: `translate(${unit} ${3.5 * unit})` });
    picture.append(...[...svg.children].map((layer) => layer.cloneNode(true)));
    picture.querySelectorAll(INVISIBLE).forEach((element) => element.remove());

    const room = svg.clientWidth;
    const letters = { size: Math.min(1.6 * unit, room / widthOf(headline, { size: 1, weight: 700 })), weight: 700 };
    const title = shape("text", { x: unit, y: 2.4 * unit, "font-size": letters.size, "font-weight": 700, fill: "var(--ink)" });
    title.textContent = shortened(headline, letters, room + 1);

    const slide = document.createElementNS(SVG, "svg");
    for (const [name, value] of Object.entries({ width, height, viewBox: `0 0 ${width} ${height}`, "font-family": FONT })) {
        slide.setAttribute(name, `${value}`);
    }
    slide.append(shape("rect", { width, height, fill: "var(--pane)" }), title, picture);

    // Programs for slides know no variables.
    for (const element of slide.querySelectorAll("*")) {
        for (const name of ["fill", "stroke"]) {
            const [, variable] = /^var\((.*)\)$/.exec(element.getAttribute(name) ?? "") ?? [];
            if (variable) {
                element.setAttribute(name, style.getPropertyValue(variable).trim());
            }
        }
    }
    return new XMLSerializer().serializeToString(slide);
}
