// The text screen of the terminal, as text of the page: it can be selected, searched and zoomed.

import { say } from "dom";
import { host } from "host";
import { keepLineEnds, pressOf } from "keyboard";
import { layOutSlides } from "lab";
import { announceNew } from "news";

const element = document.getElementById("text");
const screen = element.querySelector(".screen");
const typing = element.querySelector(".typing");
const bar = element.querySelector("nav");
const looks = document.head.appendChild(document.createElement("style")).sheet;

/** The fewest columns that the layout needs, and the smallest letters in pixels. */
const COLUMNS = 80;
const LETTER_MIN = 9;
const LETTER_MAX = 16;
/** The amber of terminals is hard to read on a light grey bar. A page can use a darker one. */
const AMBER = ["#af5f00", "#9c5400"];
/** The size of a cell for letters of 100 pixels. */
let cell = { width: 60, height: 118 };
let size = { width: 0, height: 0, letter: 0 };

function measure() {
    const probe = screen.appendChild(document.createElement("span"));
    probe.className = "probe";
    probe.textContent = "█".repeat(100);
    cell = { width: probe.getBoundingClientRect().width / 100, height: 116 };
    probe.remove();
}

/** Chooses the size of the letters, and tells the lab how many of them fit. */
function fit() {
    const { width, height: whole } = element.getBoundingClientRect();
    const height = whole - bar.offsetHeight;
    if (!width || height <= 0) {
        return;
    }
    const wanted = Math.floor((width / COLUMNS / cell.width) * 100);
    const letter = Math.max(LETTER_MIN, Math.min(LETTER_MAX, wanted));
    const cells = {
        letter,
        width: (cell.width * letter) / 100,
        height: Math.floor((cell.height * letter) / 100),
    };
    const [columns, rows] = [Math.floor(width / cells.width), Math.floor(height / cells.height)];
    size = cells;
    element.style.setProperty("--letter", `${letter}px`);
    element.style.setProperty("--cell", `${cells.width}px`);
    element.style.setProperty("--row", `${cells.height}px`);
    screen.replaceChildren();
    host.act((lab) => lab.resize(columns, rows));
}

function paint({ looks: added, rows, cursor, news: line }) {
    for (const look of added) {
        const number = looks.cssRules.length;
        looks.insertRule(`.look-${number} { ${look.replaceAll(...AMBER)} }`, number);
    }
    for (const [number, runs] of rows) {
        while (screen.children.length <= number) {
            screen.append(document.createElement("div"));
        }
        paintRow(screen.children[number], runs);
    }
    place(cursor);
    announceNew("text screen", [line]);
}

/** Keeps the elements of a row, and writes only what differs. */
function paintRow(row, runs) {
    while (row.children.length > runs.length) {
        row.lastChild.remove();
    }
    runs.forEach(([look, columns, text], place) => {
        const span = row.children[place] ?? row.appendChild(document.createElement("span"));
        const name = `look-${look}`;
        if (span.className !== name) {
            span.className = name;
        }
        if (span.columns !== columns) {
            span.columns = columns;
            span.style.width = `calc(var(--cell) * ${columns})`;
        }
        say(span, text);
    });
}

/** Puts the text field at the cursor: a phone shows its keyboard for it. */
function place(cursor) {
    const isNew = typing.hidden;
    typing.hidden = !cursor;
    if (cursor) {
        typing.style.translate = `${cursor[0] * size.width}px ${cursor[1] * size.height}px`;
        if (isNew || document.activeElement === document.body) {
            typing.focus({ preventScroll: true });
        }
    }
}

/** The lab whose looks the style sheet has. Each lab numbers its looks from 0. */
let paintedLab = null;

function forgetLooks() {
    while (looks.cssRules.length) {
        looks.deleteRule(0);
    }
}

let previous = "";

/** Esc, then Tab leaves the page by keyboard. Tab alone is a key of the text screen. */
function key(event, target) {
    if (bar.contains(target) && !host.act((lab) => lab.types()) && ["Enter", " ", "Tab"].includes(event.key)) {
        return false;
    }
    const leaves = event.key === "Tab" && previous === "Escape";
    previous = event.key;
    if (leaves) {
        return false;
    }
    return host.act((lab) => lab.key(event.key, event.ctrlKey, event.altKey, event.shiftKey));
}

function point(kind, event) {
    const { left, top } = screen.getBoundingClientRect();
    const column = Math.max(0, Math.floor((event.clientX - left) / size.width));
    const row = Math.max(0, Math.floor((event.clientY - top) / size.height));
    return host.act((lab) => lab.pointer(kind, column, row));
}

bar.querySelector("button").addEventListener("click", () => host.show("cluster"));

let isDragging = false;
screen.addEventListener("pointerdown", (event) => {
    // Shift selects text, as in a terminal.
    if (event.button === 0 && !event.shiftKey) {
        isDragging = point("down", event);
        if (isDragging) {
            screen.setPointerCapture(event.pointerId);
        }
    }
});
screen.addEventListener("pointermove", (event) => isDragging && point("move", event));
screen.addEventListener("selectstart", (event) => isDragging && event.preventDefault());
for (const end of ["pointerup", "pointercancel"]) {
    screen.addEventListener(end, (event) => {
        if (isDragging) {
            isDragging = false;
            point("up", event);
        }
    });
}
let turned = 0;
screen.addEventListener(
    "wheel",
    (event) => {
        // With Ctrl, the wheel zooms.
        if (event.ctrlKey) {
            return;
        }
        event.preventDefault();
        turned += event.deltaMode === 0 ? event.deltaY : event.deltaY * 40;
        for (; Math.abs(turned) >= 40; turned -= Math.sign(turned) * 40) {
            point(turned < 0 ? "back" : "forward", event);
        }
    },
    { passive: false },
);

keepLineEnds(typing);
typing.addEventListener("keydown", (event) => {
    // Phones say only "Unidentified" here, and what was typed in `input`.
    if (!event.isComposing && event.key !== "Unidentified" && !event.metaKey && key(pressOf(event, true), typing)) {
        event.preventDefault();
    }
});
typing.addEventListener("input", (event) => {
    if (event.isComposing) {
        return;
    }
    if (event.inputType === "deleteContentBackward") {
        host.act((lab) => lab.key("Backspace", false, false, false));
    } else {
        host.act((lab) => lab.paste(typing.value));
    }
    typing.value = "";
});
typing.addEventListener("compositionend", () => {
    host.act((lab) => lab.paste(typing.value));
    typing.value = "";
});

/** Returns the text screen for `host.addView`. */
export const mountText = () => ({
    element,
    draw: (lab) => paint(JSON.parse(lab.rows())),
    key,
    show(lab) {
        if (lab !== paintedLab) {
            paintedLab = lab;
            forgetLooks();
        }
        lab.repaint();
        layOutSlides(lab, false);
        document.fonts.ready.then(() => {
            measure();
            fit();
        });
    },
});

new ResizeObserver(fit).observe(element);
