// The marks of a decision in the logs: the entries that decided, the result, and a pointer below a column.

/** @import { Pen } from "./logs.js" */
/** @import { Box, Deciding } from "./stage.js" */
/**
 * @typedef {object} Grid
 * @property {Map<number, Box>} rows the row of each server
 * @property {(index: number) => { x: number, width: number }} columnOf
 * @property {(index: number) => boolean} isInView
 * @property {(server: number) => number} endOf the x at which the entries of a server end
 * @property {Box} area
 */

import { centreOf } from "geometry";
import { shortened, widthOf } from "sheet";

/** The height of the pointer, in units. */
export const POINTER = 1.5;

const STROKE = { fill: "none", stroke: "var(--ink)", "stroke-width": 3 };

/**
 * @param {Pen} pen
 * @param {Deciding} deciding
 * @param {Grid} grid
 */
export function drawMarks(pen, deciding, grid) {
    const { layers: { flying }, small } = pen;

    for (const [id, row] of grid.rows) {
        if (!deciding.servers.includes(id)) {
            // The entries keep their fill, which says that they are committed.
            const heading = { ...row, width: grid.columnOf(0).x - row.x };
            flying.put(`dimmed${id}`, "rect", { ...heading, fill: "var(--pane)", opacity: 0.72, "pointer-events": "none" });
        }
    }

    const marks = deciding.marks.filter(({ index }) => grid.isInView(index));
    const boxes = marks.map(({ server, index }) => ({ ...(/** @type {Box} */ (grid.rows.get(server))), ...grid.columnOf(index) }));
    marks.forEach(({ server, index }, place) => {
        flying.put(`mark${server}-${index}`, "rect", { ...boxes[place], rx: small * 0.5, ...STROKE, "data-mark": `${server}-${index}` });
    });

    // The line runs between two columns, so that it strikes out no entry on its way.
    boxes.toSorted((one, other) => one.y - other.y).forEach((lower, place, sorted) => {
        const upper = sorted[place - 1];
        if (upper) {
            const ends = { x1: upper.x + upper.width, y1: centreOf(upper).y, x2: lower.x + lower.width, y2: centreOf(lower).y };
            flying.put(`join${place}`, "line", { ...ends, ...STROKE, "stroke-linecap": "round" });
        }
    });

    drawComparison(pen, deciding, grid, boxes);
    drawPointer(pen, deciding, grid);
}

/** @type {(pen: Pen, deciding: Deciding, grid: Grid, boxes: Box[]) => void} */
function drawComparison({ layers: { flying }, unit }, { comparison }, { rows, endOf, area }, boxes) {
    const row = comparison && rows.get(comparison.server);
    if (!comparison || !row) {
        return;
    }

    const marked = boxes.filter(({ y }) => y === row.y).map(({ x, width }) => x + width);
    const x = Math.max(endOf(comparison.server), ...marked) + 0.7 * unit;
    const letters = { size: unit, weight: 700, fill: comparison.isRefusal ? "var(--bad)" : "var(--good)" };
    const text = comparison.texts.find((own) => x + widthOf(own, letters) <= area.x + area.width);
    flying.write("comparison", { x, y: centreOf(row).y }, text ?? "", { ...letters, anchor: "start" });
}

/** @type {(pen: Pen, deciding: Deciding, grid: Grid) => void} */
function drawPointer({ layers: { flying }, unit, small }, { pointer }, { rows, columnOf, area }) {
    if (!pointer) {
        return;
    }

    const right = area.x + area.width;
    const column = columnOf(pointer.index);
    const x = Math.min(column.x + column.width / 2, right - small / 2);
    const y = Math.max(...[...rows.values()].map((row) => row.y + row.height)) + (POINTER * unit) / 2;
    const letters = { size: small, weight: 700, fill: "var(--you)" };
    flying.put("pointer", "path", { d: `M${x} ${y - 0.45 * small}l${0.5 * small} ${0.8 * small}h${-small}z`, fill: letters.fill });

    const roomRight = right - x - small;
    const roomLeft = x - small - area.x;
    const fitsRight = widthOf(pointer.text, letters) <= roomRight || roomRight >= roomLeft;
    const text = shortened(pointer.text, letters, fitsRight ? roomRight : roomLeft);
    const place = { x: fitsRight ? x + small : x - small, y };
    flying.write("pointerText", place, text, { ...letters, anchor: fitsRight ? "start" : "end" });
}
