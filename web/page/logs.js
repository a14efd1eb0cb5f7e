// The logs. A row begins with role, term and commit index. An entry is filled if its server knows that
// it is committed.

/** @import { Frame } from "./frame.js" */
/** @import { Box, Deciding, Entry, Figure, Server, Stage } from "./stage.js" */
/** @typedef {Pick<Frame, "motion" | "hues" | "unit" | "small" | "smallest" | "seats" | "server"> & { layers: Pick<Frame["layers"], "logs" | "flying"> }} Pen */
/** @typedef {{ name: number, role: number | null, roleWidth: number, term: number | null, commit: number | null, start: number }} Heading the room for a name, and the x of each column */
/** @typedef {{ start: number, width: number, first: number, count: number, last: number, isBare: boolean, isPlain?: boolean, isBoard?: boolean, entrySize?: number, unwritten: number }} Columns */
/**
 * @typedef {object} Moment
 * @property {Server[]} servers
 * @property {number} first the first column that the program has sent
 * @property {Figure[]} figures
 * @property {number[][]} groups
 * @property {boolean} hasCommits
 * @property {boolean} isAboutTerms true if a question is about the terms, and not about the commands
 * @property {boolean} isQuiet true if more words would disturb or come too early
 * @property {boolean} [isPlain] true in the course: a row has only its entries, as far as its server knows them
 * @property {number | null} [cursor] the pointed entry of the chosen server. `null` is the server itself
 * @property {Deciding | null} [deciding]
 * @property {boolean} [isBoard] true if an entry without a command shows only its term
 * @property {boolean} [isSlide] true beside the text of an author, which can refer to the column "commit"
 * @property {number} [entrySize] on a projected slide, the size of the letters of an entry
 * @property {number} [typed] the last index that an author has typed
 * @property {number} [unwritten] the number of entries before the first column of typed logs
 */

import { chipOf } from "chip";
import { around, between, centreOf, clamp, mix } from "geometry";
import { drawLegendBelow, drawLegendBeside } from "legend";
import { POINTER, drawMarks } from "marks";
import { hasOwnName, numberedName } from "names";
import { LOGS_FOOT, LOGS_GAPS, LOGS_HEAD, ROW_MAX } from "seating";
import { isActive, rolesOf } from "servers";
import { shortened, verdictLetters, widthOf } from "sheet";

/** The milliseconds of the screen in which an entry lands in its cell, and in which a deleted one vanishes. */
const LAND = 450;
const VANISH = 900;
/** Entries that follow each other within this time appear without a flight. */
const CALM = 1200;
/** The most columns that the program sends. */
const COLUMNS = 24;

/** The widest cell of a slide, in sizes of its letters. Five of them fit beside the servers. */
const PROJECTED_CELL_MAX = 6.7;

export class Logs {
    /** The first column that the user wants to see. `undefined` follows the newest entries. @type {number | undefined} */
    first;
    /** @type {Columns} */
    #columns = { start: 0, width: 1, first: 1, count: 1, last: 0, isBare: false, unwritten: 0 };
    /** @type {Map<string, { id: number, entry: Entry, since: number }>} */
    #entries = new Map();
    /** @type {Map<string, { id: number, entry: Entry, since: number }>} */
    #deleted = new Map();
    /** The first column that the program sent for the last frame, and the end of all logs then. */
    #sent = { first: 1, last: 0 };
    /** The time of the screen at which the logs last grew, and whether they grew shortly before, too. */
    #grown = -Infinity;
    #isBusy = false;

    /** True if some columns are out of view. */
    get scrolls() {
        return this.#columns.last - this.#columns.unwritten > this.#columns.count;
    }

    get columnWidth() {
        return this.#columns.width;
    }

    /**
     * Goes a number of columns on, or back.
     * @param {number} steps
     */
    scroll(steps) {
        const { first, count, last, unwritten } = this.#columns;
        const goal = clamp(first + steps, unwritten + 1, Math.max(unwritten + 1, last - count + 1));
        this.first = goal + count > last ? undefined : goal;
        this.#columns.first = goal;
    }

    /**
     * Scrolls until a column is visible.
     * @param {number} index
     */
    reveal(index) {
        const { first, count } = this.#columns;
        this.scroll(index - clamp(index, first, first + count - 1));
    }

    /**
     * @param {Pen} pen
     * @param {Moment} moment
     * @param {Box} area
     * @param {boolean} isJump true if this moment does not follow the last one
     */
    draw(pen, moment, area, isJump) {
        const { unit, motion, layers } = pen;
        const { servers, figures, groups } = moment;
        const heading = headingOf(pen, moment, area);
        this.#columns = this.#columnsOf(pen, moment, area, heading.start);
        this.#remember(pen, moment, isJump);

        const top = area.y + LOGS_HEAD * unit;
        // A board always has room for the pointer, so that its rows stand still from step to step.
        const pointer = moment.isBoard || moment.deciding?.pointer ? POINTER - (groups.length > 1 ? 0 : LOGS_GAPS) : 0;
        const height = Math.min((area.height - (LOGS_HEAD + LOGS_GAPS + (moment.entrySize ? LOGS_FOOT : pointer)) * unit) / servers.length, (moment.entrySize ? ROW_MAX.projected : ROW_MAX.usual) * unit);
        const gap = (LOGS_GAPS * unit) / Math.max(1, groups.length - 1);
        this.#drawHead(pen, heading, area);

        /** @type {Map<number, Box>} */
        const drawn = new Map();
        let y = top;
        // The border between groups ends with the entries, or it would strike out the legend.
        const end = this.#columns.start + this.#columns.count * this.#columns.width;
        groups.forEach((group, number) => {
            if (number > 0) {
                const line = { x1: area.x, x2: end, y1: y + gap / 2, y2: y + gap / 2 };
                layers.logs.put(`border${number}`, "line", { ...line, stroke: "var(--line)", "stroke-width": 1.5, "stroke-dasharray": "4 5" });
                y += gap;
            }
            for (const id of group) {
                const place = servers.findIndex((server) => server.id === id);
                const { rows } = motion.glide(`row${id}`, { rows: Math.round((100 * (y - top)) / height) / 100 });
                const row = { ...area, y: top + rows * height, height };
                drawHeading(pen, heading, figures[place], servers[place], row);
                this.#drawEntries(pen, moment, figures[place], servers[place], row);
                drawn.set(id, row);
                y += height;
            }
        });
        if (moment.deciding) {
            drawMarks(pen, moment.deciding, this.#gridOf(servers, drawn, area));
        }

        // The pointer of a decision takes the row of a slide's legend.
        const hasEntries = this.#columns.count > 0;
        if (hasEntries && moment.entrySize && !moment.deciding?.pointer) {
            drawLegendBelow(pen, moment, { ...area, y: y + 0.2 * unit, height: LOGS_FOOT * unit });
        } else if (hasEntries && !moment.deciding) {
            drawLegendBeside(pen, moment, { ...area, y: top, height: y - top }, end);
        }
    }

    /** @type {(servers: Server[], rows: Map<number, Box>, area: Box) => import("./marks.js").Grid} */
    #gridOf(servers, rows, area) {
        const { start, width, first, count } = this.#columns;
        /** @param {number} index */
        const xOf = (index) => start + (clamp(index, first, first + count) - first) * width;
        return {
            rows,
            area,
            columnOf: (index) => ({ x: xOf(index), width }),
            isInView: (index) => index >= first && index < first + count,
            endOf: (server) => xOf((servers.find(({ id }) => id === server)?.lastIndex ?? 0) + 1),
        };
    }

    /** @type {(pen: Pen, moment: Moment, area: Box, start: number) => Columns} */
    #columnsOf(pen, moment, area, start) {
        const { unit } = pen;
        const { servers, isAboutTerms, isPlain, isBoard, entrySize, unwritten = 0, typed = 0, deciding } = moment;
        const room = area.x + area.width - start;
        const last = Math.max(0, ...servers.map(({ lastIndex }) => lastIndex));
        const { named, whole, narrow, hasCommands } = measureCells(pen, moment);

        // As in Figure 7 of the paper, entries without a command show only their term if that helps.
        const written = last - unwritten;
        const isBare = !hasCommands && (isAboutTerms || Boolean(isBoard) || (last * named > room && last > 5));
        // Typed entries stay in view while they fit, even if later commands must be cut.
        const keepsTyped = typed > 0 && written <= Math.min(room / narrow, COLUMNS);
        const least = isBare || keepsTyped ? narrow : named;
        const fitting = clamp(Math.floor(room / least), 1, COLUMNS);
        // The cells keep their width while a leader deletes typed entries.
        const planned = Math.max(written, typed - unwritten, 4);
        const width = Math.min(room / Math.min(planned, fitting), isBare ? 4.5 * unit : Math.max(named, (entrySize ? 8 : 6.4) * unit));

        const newest = Math.max(unwritten + 1, last - fitting + 1);
        const marked = Math.min(Infinity, ...(deciding?.marks ?? []).map(({ index }) => index));
        const first = clamp(Math.min(this.first ?? newest, marked), unwritten + 1, newest);
        // The letters of a slide grow with their cell, as long as no command is cut.
        const letterSize = entrySize && clamp((entrySize * width) / Math.max(whole, 5 * entrySize), entrySize, 1.5 * unit);
        return { start, width, first, count: Math.min(written, fitting), last, isBare, isPlain, isBoard, entrySize: letterSize, unwritten };
    }

    /**
     * Notes which entries are new, and which are deleted.
     * @type {(pen: Pen, moment: Moment, isJump: boolean) => void}
     */
    #remember({ motion }, { servers, first }, isJump) {
        const all = servers.flatMap(({ id, log }) => log.map((entry) => ({ name: `${id}-${entry.index}-${entry.term}`, id, entry })));

        // Scrolling brings other columns, but neither adds an entry nor deletes one.
        const before = this.#sent;
        this.#sent = { first, last: this.#columns.last };
        /** @param {Entry} entry */
        const wasSent = ({ index }) => index > before.last || (index >= before.first && index < before.first + COLUMNS);

        // With a workload, flying entries would cover the picture.
        const growth = this.#columns.last - before.last;
        if (growth > 0) {
            this.#isBusy = growth > 2 || motion.start - this.#grown < CALM;
            this.#grown = motion.start;
        }
        const flies = !isJump && !(this.#isBusy && motion.start - this.#grown < CALM);
        const entries = new Map(
            all.map(({ name, id, entry }) => {
                const since = this.#entries.get(name)?.since ?? (flies && wasSent(entry) ? motion.start : -Infinity);
                return [name, { id, entry, since }];
            }),
        );

        for (const [name, { id, entry }] of this.#entries) {
            const server = servers.find((own) => own.id === id);
            const isSent = entry.index >= first && entry.index < first + COLUMNS;
            if (!isJump && !entries.has(name) && server && isSent && entry.index > server.snapshot) {
                this.#deleted.set(name, { id, entry, since: motion.start });
            }
        }
        for (const [name, deleted] of this.#deleted) {
            if (isJump || motion.passed(deleted.since, VANISH) === 1) {
                this.#deleted.delete(name);
            }
        }
        this.#entries = entries;
    }

    /** @type {(pen: Pen, heading: Heading, area: Box) => void} */
    #drawHead({ layers: { logs }, unit, small }, heading, area) {
        const { start, width, first, count, last, isPlain, unwritten } = this.#columns;
        const y = area.y + (LOGS_HEAD * unit) / 2;
        const letters = { size: small, fill: "var(--dim)" };
        const nameWidth = widthOf("logs", letters);
        const free = heading.term === null ? start : heading.term - widthOf("term", letters);
        if (area.x + nameWidth < free) {
            logs.write("logHead", { x: area.x + nameWidth / 2, y }, "logs", letters);
        }
        if (heading.term !== null) {
            logs.write("termHead", { x: heading.term, y }, "term", letters);
        }
        if (heading.commit !== null) {
            logs.write("commitHead", { x: heading.commit, y }, "commit", letters);
        }

        for (let place = 0; place < count; place += 1) {
            const index = first + place;
            const isBack = place === 0 && first > unwritten + 1;
            const isOn = !isBack && place === count - 1 && index < last;
            const centre = { x: start + (place + 0.5) * width, y };
            const forms = isBack ? [isPlain ? `… ${index}` : `‹ ${index}`, "‹"] : isOn ? [`${index} ›`, "›"] : [`${index}`, ""];
            const own = isBack || isOn ? { ...letters, weight: 700, fill: "var(--you)" } : letters;
            logs.write(`index${index}`, centre, forms.find((text) => widthOf(text, own) < width) ?? "", own);
            if (isBack || isOn) {
                const steps = Math.max(1, count - 1) * (isBack ? -1 : 1);
                logs.put(isBack ? "back" : "on", "rect", { ...around(centre, width, LOGS_HEAD * unit), "data-scroll": steps });
            }
        }
    }

    /** @type {(pen: Pen, moment: Moment, figure: Figure, server: Server, row: Box) => void} */
    #drawEntries(pen, moment, figure, { id, log, snapshot, onDisk }, row) {
        const { layers, motion, seats, small } = pen;
        const { start, width, first, count } = this.#columns;
        const inset = Math.min(2, row.height * 0.07) + 0.75;
        /** @type {(index: number, columns?: number) => Box} */
        const cellOf = (index, columns = 1) => ({
            x: start + (index - first) * width + inset,
            y: row.y + inset,
            width: columns * width - 2 * inset,
            height: row.height - 2 * inset,
        });
        /** @param {Entry} entry */
        const isInView = ({ index }) => index >= first && index < first + count;

        if (snapshot >= first) {
            const box = cellOf(first, Math.min(snapshot - first + 1, count));
            const letters = { size: moment.entrySize ?? small, weight: 600, fill: "var(--pane)" };
            const text = [moment.isPlain ? "snapshot" : `snapshot up to ${snapshot}`, "snapshot", "snap"].find((form) => widthOf(form, letters) < box.width - 4);
            layers.logs.put(`snapshot${id}`, "rect", { ...box, rx: small * 0.4, fill: "var(--dim)" });
            layers.logs.write(`snapshot${id}text`, centreOf(box), text ?? "", letters);
        }

        for (const entry of log.filter(isInView)) {
            const name = `${id}-${entry.index}-${entry.term}`;
            // A server that is down knows nothing, so its row shows the facts.
            const isKnown = figure.commit !== null && entry.index <= figure.commit;
            const isCommitted = moment.hasCommits ? isKnown : null;
            const cell = cellOf(entry.index);
            const seat = seats.get(id);
            const landed = seat ? motion.passed(this.#entries.get(name)?.since ?? -Infinity, LAND) : 1;
            const isUnsaved = entry.index > onDisk && !moment.isPlain;
            if (seat && landed < 1) {
                const centre = between(seat, centreOf(cell), landed * landed * (3 - 2 * landed));
                const box = around(centre, cell.width, cell.height);
                this.#drawEntry(pen, layers.flying, name, entry, box, { isCommitted, hasTerm: figure.hasTerm, opacity: mix(0.2, 1, Math.min(1, landed * 3)) });
            } else {
                this.#drawEntry(pen, layers.logs, name, entry, cell, { isCommitted, isUnsaved, hasTerm: figure.hasTerm, entryName: `${id}-${entry.index}` });
            }
        }

        for (const [name, { entry, since }] of [...this.#deleted].filter(([, own]) => own.id === id && isInView(own.entry))) {
            // The entry shrinks within its cell. In another row, it would seem to belong to that server.
            const cell = cellOf(entry.index);
            const { x, y } = centreOf(cell);
            const scale = 1 - motion.passed(since, VANISH) ** 3;
            const transform = `translate(${x} ${y}) scale(${scale}) translate(${-x} ${-y})`;
            this.#drawEntry(pen, layers.flying, `gone${name}`, entry, cell, { isDeleted: true, hasTerm: figure.hasTerm, transform });
        }

        if (moment.cursor !== undefined && pen.server === id) {
            const box = moment.cursor === null ? { ...row, width: start - row.x - 2 } : cellOf(moment.cursor);
            layers.flying.put("cursor", "rect", { ...box, rx: small * 0.4, fill: "none", stroke: "var(--you)", "stroke-width": 3 });
        }
    }

    /**
     * @param {Pen} pen
     * @param {import("./sheet.js").Layer} layer
     * @param {string} name
     * @param {Entry} entry
     * @param {Box} box
     * @param {{ hasTerm: boolean, isCommitted?: boolean | null, isUnsaved?: boolean, isDeleted?: boolean, opacity?: number, transform?: string, entryName?: string }} state
     */
    #drawEntry({ hues, unit, small, smallest }, layer, name, { term, value }, box, { hasTerm, isCommitted = false, isUnsaved, isDeleted, opacity, transform, entryName }) {
        const movement = { opacity, transform };
        const chip = chipOf(isDeleted ? { ...hues(term), text: "var(--bad)" } : hues(term), isCommitted);
        const edge = isUnsaved ? { stroke: "var(--dim)", "stroke-dasharray": "1 4", "stroke-linecap": "round" } : {};
        layer.put(name, "rect", { ...box, rx: small * 0.4, ...chip.box, ...edge, ...movement, "data-entry": entryName });
        const { x, y } = centreOf(box);
        const { isPlain, isBoard, entrySize } = this.#columns;
        const isNarrow = isBoard && hasTerm && value !== "no-op" && value !== "" && box.width < 3.6 * small;
        if (isNarrow && box.height > 2.2 * smallest) {
            // The command stands below its term, as in Figure 6 of the paper.
            const letters = { size: smallest, weight: 500, fill: chip.ink };
            layer.write(`${name}term`, { x, y: y - box.height * 0.22 }, `${term}`, { ...letters, size: small, weight: 700 }, movement);
            layer.write(`${name}value`, { x, y: y + box.height * 0.22 }, shortened(value, letters, box.width - 2), letters, movement);
            return;
        }

        const isBare = this.#columns.isBare || isNarrow || (isBoard && hasTerm && value === "no-op");
        const number = isPlain ? `t${term}` : `${term}`;
        const least = Math.max(smallest, Math.min(entrySize ?? 0, box.height * 0.8));
        const size = Math.max(least, Math.min(box.height * 0.55, box.width * (isBare ? 0.55 : 0.19), unit * (isBare ? 1.5 : 1)));
        const bold = { size, weight: 700, fill: chip.ink };
        const taken = hasTerm ? widthOf(number, bold) + size * 0.55 : 0;
        if (hasTerm) {
            layer.write(`${name}term`, { x: isBare ? x : box.x + size * 0.55 + widthOf(number, bold) / 2 - 1, y }, number, bold, movement);
        }
        if ((!isBare || !hasTerm) && !(isBoard && value === "no-op")) {
            const letters = { size: Math.max(least, size * 0.92), weight: 500, fill: chip.ink };
            layer.write(`${name}value`, { x: x + taken / 2, y }, shortened(value, letters, box.width - taken - 4), letters, movement);
        }
    }
}

/**
 * Returns the widths of a cell: `named` shows its command, `whole` cuts no command, and `narrow` shows only its term.
 * @param {Pick<Pen, "small">} pen
 * @param {Moment} moment
 */
function measureCells({ small }, { servers, isPlain, entrySize }) {
    const size = entrySize ?? small;
    const entries = servers.flatMap(({ log }) => log);
    const longest = Math.max(0, ...entries.map(({ value }) => widthOf(value, { size, weight: 600 })));
    const whole = longest + (isPlain ? 2.6 : entrySize ? 1.7 : 2.3) * size;
    return {
        named: clamp(whole, 4.6 * size, (entrySize ? PROJECTED_CELL_MAX : 9) * size),
        whole,
        narrow: 1.75 * size,
        hasCommands: entries.some(({ value }) => value !== "no-op" && value !== ""),
    };
}

/**
 * Returns the width in which the logs show all their columns.
 * @param {Pick<Pen, "unit" | "small">} pen
 * @param {Moment} moment
 */
export function measureLogs(pen, moment) {
    const { servers, isAboutTerms, isBoard, unwritten = 0, typed = 0 } = moment;
    const { named, narrow, hasCommands } = measureCells(pen, moment);
    const columns = Math.max(typed, ...servers.map(({ lastIndex }) => lastIndex)) - unwritten;
    const cell = !hasCommands && (isAboutTerms || isBoard) ? narrow : named;

    // Without the last pixel, rounding could cost a column.
    return headingOf(pen, moment, { x: 0, y: 0, width: Infinity, height: 0 }).start + columns * cell + 1;
}

/** @type {(pen: Pick<Pen, "unit" | "small">, moment: Moment, area: Box) => Heading} */
function headingOf({ unit, small }, moment, area) {
    const { servers, figures, hasCommits, isPlain, isSlide, entrySize } = moment;
    const usual = unit * (servers.some(({ id }) => id > 9) ? 2.6 : 2);
    const named = servers.some(({ id }) => hasOwnName(id)) ? servers : [];
    const widest = Math.max(0, ...named.map(({ id }) => widthOf(numberedName(id), { size: unit, weight: 700 })));
    // A long name must not take the room of the entries.
    const name = Math.min(widest, area.width / 4);
    let x = area.x + Math.max(usual, name + 0.7 * unit);
    /** @type {(isShown: boolean, width: number, share: number) => number | null} */
    const column = (isShown, width, share) => {
        if (!isShown) {
            return null;
        }
        x += width;
        return x - width * (1 - share);
    };

    // On a slide, the entries need the room. The servers show their roles in words.
    const roleWidth = (entrySize ? 1.4 : 7.6) * small;
    const role = column(Boolean(entrySize) || area.width >= 38 * unit, roleWidth, 0);
    const term = column(figures[0].hasTerm && !isPlain, 2.7 * small, 0.5);

    // On a phone, a slide keeps this column as long as no entry must give way to it.
    const commitWidth = 4 * small;
    const entriesWidth = () => Math.max(4, ...servers.map(({ lastIndex }) => lastIndex)) * measureCells({ small }, moment).named;
    const hasRoom = area.width >= 30 * unit || Boolean(isSlide && x + commitWidth + entriesWidth() <= area.x + area.width);
    const commit = column(hasCommits && !isPlain && (Boolean(entrySize) || hasRoom), commitWidth, 0.5);
    return { name: name || Infinity, role, roleWidth, term, commit, start: x };
}

/** @type {(pen: Pen, heading: Heading, figure: Figure, server: Server, row: Box) => void} */
function drawHeading({ layers: { logs }, hues, unit, small, smallest, server: selected }, heading, figure, server, row) {
    const { id, currentTerm, isUnreadable } = server;
    const { y } = centreOf(row);
    const bold = { size: clamp(row.height * 0.7, smallest, unit), weight: 700 };
    const hue = hues(currentTerm);
    const fill = id === selected ? "var(--you)" : figure.standing === "down" ? "var(--dim)" : "var(--ink)";
    logs.put(`row${id}`, "rect", { ...row, "data-row": id });
    logs.write(`row${id}name`, { x: row.x + 2, y }, shortened(numberedName(id), bold, heading.name + 1), { ...bold, fill, anchor: "start" });

    if (heading.role !== null) {
        const letters = isActive(figure) ? { size: small, weight: 700, fill: hue.text } : { size: small, fill: "var(--dim)" };
        // The sign is enough for what the server takes itself to be.
        const verdict = figure.roleVerdict?.[2] ?? "";
        const left = heading.roleWidth - widthOf(verdict && ` ${verdict}`, verdictLetters(small));
        const role = rolesOf(figure).find((text) => widthOf(text, letters) < left) ?? "";
        logs.write(`row${id}role`, { x: heading.role, y }, role, { ...letters, anchor: "start" });
        if (verdict) {
            const x = heading.role + widthOf(role && `${role} `, letters);
            logs.write(`row${id}verdict`, { x, y }, verdict, { ...verdictLetters(small), anchor: "start" });
        }
    }
    if (heading.term !== null) {
        logs.write(`row${id}term`, { x: heading.term, y }, isUnreadable ? "?" : `${currentTerm}`, { ...bold, fill: hue.text });
    }
    if (heading.commit !== null) {
        logs.write(`row${id}commit`, { x: heading.commit, y }, `${figure.commit ?? "–"}`, bold);
    }
}
