// "More": everything that is no verb, in a list. A search narrows it, and adds its results.

/** @import { Stage } from "./stage.js" */
/** @import { Result } from "./results.js" */
/**
 * @typedef {object} Item
 * @property {string} label
 * @property {string} [does] keys or a command of the program
 * @property {string} [asks] a question about what is possible
 * @property {string} [page] something that the page does itself
 * @property {string} [key] its key, if that is not `does`
 * @property {boolean} [isOffered]
 * @property {boolean} [isSwitch] true if it changes a setting of the cluster
 */

import { make, say, show } from "dom";
import { usesKeyboard } from "focus";
import { search, searchNotice } from "lab";
import { serverName } from "names";
import { noticeOf, resultOf } from "results";
import { allRules, switchOf } from "rules";

/**
 * Returns the items under their headings.
 * @param {Stage} stage
 * @returns {[string, Item[]][]}
 */
function itemsOf({ selected, servers, mayAsk, otherBranch, hidesNotes, note, picture, extensions, speed }) {
    const id = selected?.[0];
    const role = servers.find((other) => other.id === id)?.role;
    const server = id === undefined ? "" : serverName(id);
    /** @type {(name: string, command: string) => Item} */
    const extension = (name, command) => {
        const turn = extensions.includes(name) ? "off" : "on";
        return { label: `Switch ${name} ${turn}`, does: `:${command} ${turn}`, isSwitch: true };
    };

    return [
        ["Lecture", !note?.nextTurn ? [] : [
            { label: "Go on", does: "PgDn", key: "PgDn" },
            { label: "Go back", does: "PgUp", key: "PgUp" },
            { label: "Go to a slide …", does: ":notes …" },
            { label: "Speaker notes", page: "speaker" },
            { label: "Print the slides", page: "print" },
        ]],
        ["Teach", [
            { label: "Switch rules of Raft off …", page: "rules", key: "b" },
            { label: "Save the picture as PNG", does: ":export raft-play.png" },
            { label: "Save the picture as SVG", does: ":export raft-play.svg" },
        ]],
        ["Client", [
            { label: "Read x", does: ":read x" },
            { label: "Write a value of your own …", does: "N" },
            { label: "Start or stop steady writes", does: "w" },
        ]],
        [server, [
            { label: `Cut the power of ${server}`, does: "C" },
            { label: `Wipe the disk of ${server}`, does: `:wipe ${id}` },
            { label: `Read x locally at ${server}`, does: `:read ${id} x locally` },
            { label: `Freeze ${server}`, does: "f" },
            { label: `Cut or restore a link of ${server} …`, does: "x" },
            { label: `Make ${server} the leader`, does: `:transfer ${id}`, isOffered: role === "follower" },
            { label: `Make ${server} a voter`, does: `:promote ${id}`, isOffered: role === "learner" },
            { label: `Take a snapshot at ${server}`, does: `:snapshot ${id}` },
            { label: `Remove ${server}`, does: `:remove ${id}` },
        ]],
        ["Cluster", [
            { label: "Move servers between groups …", page: "islands", key: "|" },
            { label: "Drop or hold a message …", does: "m" },
            { label: "Delay, loss and timers …", does: "L" },
            { label: "Delay and loss of one link …", does: "l" },
            { label: "End all faults", does: ":heal all", isOffered: picture.faults.length > 0 },
            { label: "Let all timers run out at once", does: "t" },
            { label: "Add a server", does: ":join" },
            extension("PreVote", "prevote"),
            extension("CheckQuorum", "checkquorum"),
            extension("leases", "lease"),
            ...[3, 5, 7].map((count) => ({ label: `New cluster of ${count}`, does: `:nodes ${count}` })),
        ]],
        ["Can this happen?", [
            { label: "Can this state occur?", asks: "possible", isOffered: mayAsk },
            { label: "What can happen?", asks: "possible all", isOffered: mayAsk },
            { label: "Edit the logs", does: "e", isOffered: mayAsk },
            { label: "Your own logs …", does: ":logs …" },
        ]],
        ["Time", [
            { label: "Slower", does: "-" },
            { label: "Faster", does: "+" },
            { label: "Automatic speed", does: "a", isOffered: speed !== "auto" },
            { label: "Previous event", does: "↑" },
            { label: "Next event", does: "↓" },
            { label: "Redo", does: "U" },
            { label: "Compare runs", does: `:compare ${otherBranch}`, isOffered: otherBranch !== null },
        ]],
        ["Open and save", [
            { label: "Learn", does: ":learn", key: "H" },
            { label: "Scenes", does: "o" },
            { label: "Be the server", does: ":drill" },
            { label: "Quiz", does: ":quiz" },
            { label: "Share", does: "y" },
            { label: "Save …", does: "s" },
            { label: "Open a file …", does: ":open (file)" },
        ]],
        ["View", [
            { label: "Show the notes", does: ":notes show", isOffered: hidesNotes && !note },
            { label: "State as in Figure 2", does: "i" },
            { label: "Only the picture", page: "wide", key: "z" },
            { label: "Dark or light", page: "theme" },
            { label: "Text screen", page: "text", key: "v" },
            { label: "Keys", does: "?" },
            { label: "Type a command …", does: ":" },
            { label: "Manual", page: "manual" },
            { label: "The Raft paper", page: "paper" },
        ]],
    ];
}

/** @param {Item} item */
function buttonOf({ label, does, asks, page, isSwitch, key = does?.length === 1 ? does : undefined }) {
    const hint = key ? make("kbd", { "aria-hidden": "true" }, key) : [];
    return make("button", { "data-do": does, "data-ask": asks, "data-page": page, "data-switch": isSwitch ? "" : undefined }, make("span", {}, label), hint);
}

/**
 * Returns rows with their heading, or nothing if there are none.
 * @param {string} heading
 * @param {Element[]} rows
 */
function under(heading, rows) {
    return rows.length ? [make("h3", {}, heading), ...rows] : [];
}

export class More {
    /** What the list has, or `null` while it is closed. @type {"all" | "rules" | null} */
    shows = null;
    #element;
    #title = make("h2");
    #field = /** @type {HTMLInputElement} */ (make("input", { type: "search", placeholder: "Search", "aria-label": "Search", autocomplete: "off" }));
    #list = make("div", { class: "items" });
    /** The last search. Each frame draws the list, and must not search again. @type {{ question: string, results: Result[], notice?: string }} */
    #found = { question: "", results: [] };

    /**
     * The parent of the element handles clicks on its buttons.
     * @param {HTMLElement} element
     * @param {() => void} redraw
     */
    constructor(element, redraw) {
        this.#element = element;
        const close = make("button", { class: "close", "data-page": "more", "aria-label": "Close" }, "✕");
        element.append(make("header", {}, this.#title, this.#field, close), this.#list);

        this.#field.addEventListener("input", redraw);
        element.addEventListener("keydown", (event) => {
            const buttons = [...this.#list.querySelectorAll("button")];
            const place = buttons.findIndex((button) => button === event.target);
            if (event.key === "ArrowDown" || event.key === "ArrowUp") {
                (buttons[place + (event.key === "ArrowDown" ? 1 : -1)] ?? this.#field).focus();
            } else if (event.key === "Enter" && event.target === this.#field) {
                this.#followFirstRow();
            } else if (event.key === "Escape") {
                close.click();
            } else {
                return;
            }
            event.preventDefault();
        });
    }

    /** Handles `Enter` in the field. A user who looks up a word must not change a setting by that. */
    #followFirstRow() {
        const row = /** @type {HTMLElement | null} */ (this.#list.querySelector("button, .result"));
        if (row?.matches("[data-switch], [role=switch]")) {
            row.focus();
        } else {
            row?.click();
        }
    }

    /** @param {"all" | "rules"} shows */
    open(shows) {
        this.shows = shows;
        this.#field.value = "";
        this.#element.hidden = false;
        this.#list.scrollTop = 0;
        // On a phone, a keyboard would cover the list.
        const hasKeys = usesKeyboard() || matchMedia("(pointer: fine)").matches;
        (hasKeys ? this.#field : this.#element).focus();
    }

    /**
     * @param {Stage} stage
     * @param {unknown} lab
     */
    draw(stage, lab) {
        this.#element.hidden = this.shows === null;
        if (this.shows === null) {
            return;
        }

        const words = this.#field.value.toLowerCase().split(/\s+/).filter(Boolean);
        /** @param {string} text */
        const matches = (text) => words.every((word) => text.toLowerCase().includes(word));
        /** @type {[string, Item[]][]} */
        const groups = (this.shows === "all" ? itemsOf(stage) : []).map(([heading, items]) => [
            heading,
            items.filter(({ label, does, page, isOffered = true }) => isOffered && matches(`${label} ${does ?? page ?? ""}`)),
        ]);
        const hasRules = this.shows === "rules" || words.length > 0;
        const rules = hasRules ? allRules().filter(({ word, sentence }) => matches(`${sentence} ${word}`)) : [];

        const question = this.#field.value;
        if (question !== this.#found.question) {
            this.#found = { question, results: JSON.parse(search(lab, question)), notice: searchNotice(question) };
        }
        const { results, notice } = this.#found;
        const isDefined = results[0]?.title.toLowerCase().split(", ").includes(words.join(" "));

        say(this.#title, this.shows === "all" ? "More" : "Rules");
        show(this.#list, [groups, rules, results, notice, stage.brokenRules], () => {
            const items = groups.flatMap(([heading, own]) => under(heading, own.map(buttonOf)));
            const switches = rules.map((rule) => switchOf(rule, stage.brokenRules));
            const found = results.map((result) => resultOf(result));

            // The definition of a typed word comes first, and the other results after the items.
            const definition = isDefined ? found.splice(0, 1) : [];
            const others = under("Search results", found);
            const rows = this.shows === "all" ? [...definition, ...items, ...others, ...under("Rules of Raft", switches)] : [...definition, ...switches, ...others];

            // The search does not know the words of the items.
            const all = items.length ? rows : [...noticeOf(notice), ...rows];
            return rows.length ? all : [...all, make("p", {}, "Nothing matches."), buttonOf({ label: "Type a command …", does: ":" })];
        });
    }
}
