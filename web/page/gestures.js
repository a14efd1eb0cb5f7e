// What the pointer does in the picture: it chooses things, drags servers, and scrolls the logs.

/** @import { Board } from "./board.js" */
/** @typedef {{ id: number, x: number, y: number, side: "left" | "right" }} Drag */
/**
 * @typedef {object} Reactions
 * @property {(id: number) => void} server
 * @property {(id: number) => void} row
 * @property {(id: number, index: number) => void} entry
 * @property {(one: number, other: number) => void} link
 * @property {(id: number) => void} message
 * @property {() => void} ground
 * @property {() => boolean} mayDrag
 * @property {(id: number, groups: number[][]) => void} drop
 * @property {() => void} change the picture must be drawn again
 */

/** A pointer that moves fewer pixels has only clicked. */
const SLOP = 8;

/** @param {string} text */
const numbersOf = (text) => /** @type {[number, number]} */ (text.split("-").map(Number));

/**
 * @param {SVGSVGElement} svg
 * @param {Board} board
 * @param {Reactions} on
 */
export function listen(svg, board, on) {
    /** @type {{ data: DOMStringMap, x: number, y: number, corner: DOMRect, hasMoved: boolean } | null} */
    let press = null;

    /** @param {DOMStringMap} data */
    function click({ server, row, entry, link, scroll }) {
        if (server) {
            on.server(Number(server));
        } else if (entry) {
            on.entry(...numbersOf(entry));
        } else if (row) {
            on.row(Number(row));
        } else if (link) {
            on.link(...numbersOf(link));
        } else if (scroll) {
            board.logs.scroll(Number(scroll));
            on.change();
        } else {
            on.ground();
        }
    }

    svg.addEventListener("pointerdown", ({ target, button, clientX, clientY, pointerId }) => {
        svg.setPointerCapture(pointerId);
        const corner = svg.getBoundingClientRect();
        const hit = /** @type {SVGElement} */ (target).dataset;
        const leaving = hit.server ? undefined : board.serverLeaving(clientX - corner.x, clientY - corner.y);
        /** @type {DOMStringMap} */
        const data = leaving === undefined ? { ...hit } : { server: `${leaving}` };
        press = button === 0 && !data.message ? { data, x: clientX, y: clientY, corner, hasMoved: false } : null;
        // A message has moved on before the button is released.
        if (button === 0 && data.message) {
            on.message(Number(data.message));
        }
    });

    svg.addEventListener("pointermove", ({ clientX, clientY }) => {
        if (!press || (!press.hasMoved && Math.hypot(clientX - press.x, clientY - press.y) < SLOP)) {
            return;
        }
        press.hasMoved = true;

        const { data, corner } = press;
        if (data.server && on.mayDrag()) {
            const x = clientX - corner.x;
            const isSideways = Math.abs(clientX - press.x) > Math.abs(clientY - press.y) / 2;
            const isLeft = isSideways ? clientX < press.x : x < corner.width / 2;
            board.drag = { id: Number(data.server), x, y: clientY - corner.y, side: board.drag?.side ?? (isLeft ? "left" : "right") };
        } else if (data.entry || data.row) {
            const steps = Math.trunc((press.x - clientX) / board.logs.columnWidth);
            press.x -= steps * board.logs.columnWidth;
            board.logs.scroll(steps);
        }
        on.change();
    });

    svg.addEventListener("pointerup", () => {
        const { drag } = board;
        board.drag = null;
        if (drag) {
            on.drop(drag.id, board.groupsAfter(drag));
        } else if (press && !press.hasMoved) {
            click(press.data);
        }
        press = null;
    });

    svg.addEventListener("pointercancel", () => {
        board.drag = null;
        press = null;
        on.change();
    });

    // A screen reader clicks without a pointer.
    svg.addEventListener("click", ({ detail, target }) => detail === 0 && click(/** @type {SVGElement} */ (target).dataset));
    svg.addEventListener("keydown", (event) => {
        if (event.key === "Enter" || event.key === " ") {
            event.preventDefault();
            click(/** @type {SVGElement} */ (event.target).dataset);
        }
    });

    /** @param {WheelEvent} event */
    function wheel(event) {
        const { entry, row } = /** @type {SVGElement} */ (event.target).dataset;
        // With Ctrl, the wheel zooms.
        if ((entry || row) && !event.ctrlKey && board.logs.scrolls) {
            event.preventDefault();
            board.logs.scroll(Math.sign(event.deltaX || event.deltaY));
            on.change();
        }
    }
    svg.addEventListener("wheel", wheel, { passive: false });
}
