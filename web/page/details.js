// What is known of a server or a message, under the names of the paper, and what can be done to it.

import { ruleOf } from "chain";
import { make, perform, show } from "dom";
import { serverName } from "names";
import { wordsOfPage } from "notes";
import { rolesOf } from "servers";
import { askButton, mayAsk, questionsOnEntry, questionsOnServer } from "possible";

const NAMES = {
    requestVote: "RequestVote",
    voteGranted: "Vote granted",
    voteDenied: "Vote denied",
    appendEntries: "AppendEntries",
    stored: "AppendEntries accepted",
    rejected: "AppendEntries rejected",
    snapshot: "InstallSnapshot",
    snapshotReceived: "Snapshot received",
    timeoutNow: "TimeoutNow",
    client: "Client request",
    gossip: "Addresses",
};

/** @param {import("./stage.js").Message} message */
const nameOf = ({ kind, entries }) => (kind === "appendEntries" && !entries ? "Heartbeat" : NAMES[kind]);

/** The fields of a server, as in Figure 2 of the paper. */
function fieldsOf(server, hidesCommits) {
    const { currentTerm, votedFor, commitIndex, lastApplied, lastIndex, onDisk, values } = server;
    const fields = [
        ["currentTerm", server.isUnreadable ? "unknown" : currentTerm],
        ["votedFor", votedFor ? serverName(votedFor) : server.isUnreadable ? "unknown" : "none"],
        ["commitIndex", hidesCommits ? "?" : commitIndex],
        ["lastApplied", hidesCommits ? "?" : lastApplied],
    ];
    if (values) {
        fields.push(["values", values]);
    }
    if (onDisk < lastIndex) {
        fields.push(["on disk", `up to ${onDisk}. A power failure loses the rest.`]);
    }
    const peers = Object.entries(server.nextIndex);
    if (peers.length) {
        const list = (indices) => indices.map(([id, index]) => `${serverName(id)}: ${index}`).join("  ");
        fields.push(["nextIndex[]", list(peers)]);
        fields.push(["matchIndex[]", list(Object.entries(server.matchIndex))]);
    }
    return fields;
}

/** What can be done to a link by the keys of the program. */
const LINK_ACTIONS = [
    ["Cut or restore", "x"],
    ["Both directions", "X"],
    ["Slower", "-"],
    ["Faster", "+"],
    ["Lose more", "]"],
    ["Lose less", "["],
];

/** What can be done in the list of messages. Which keys apply depends on the chosen one. */
const LIST_ACTIONS = [
    ["Deliver now", "g"],
    ["Why?", "Enter"],
    ["Drop", "x"],
    ["Hold", "f"],
    ["Release", "r"],
    ["Duplicate", "d"],
    ["Heartbeats", "h"],
    ["Manual mode", "M"],
];

function actionsOnMessage({ id, held }) {
    return [
        ["Drop", `:drop ${id}`],
        held === null ? ["Hold", `:hold ${id}`] : ["Release", `:release ${id}`],
        ["Deliver now", `:deliver ${id}`],
        ["Duplicate", `:duplicate ${id}`],
        ["Why?", `:why message ${id}`],
    ];
}

export class Details {
    #title = make("h2");
    /** Has a tab stop, so that it can be scrolled by keys. */
    #facts = make("div", { class: "facts", tabindex: 0 });
    #actions = make("div", { class: "actions" });
    #host;
    #on;

    /** `on` has `close()`, and `handle(command)` for a command about the message. */
    constructor(element, host, on) {
        this.#host = host;
        this.#on = on;
        const close = make("button", { "aria-label": "Close", class: "close", on: on.close }, "✕");
        element.append(make("header", {}, this.#title, close), this.#actions, this.#facts);
    }

    #draw(title, facts, actions, asks = []) {
        show(this.#title, title, () => [title]);
        show(this.#facts, facts, () => [
            make(
                "dl",
                {},
                facts.fields.map(([name, value]) =>
                    make("div", {}, make("dt", {}, name), make("dd", {}, String(value))),
                ),
            ),
            ...facts.questions.map(([question, answer]) =>
                make("p", {}, make("b", {}, question), ` ${answer}`),
            ),
        ]);
        show(this.#actions, [actions, asks], () => [...this.#buttons(actions), ...asks.map(askButton)]);
    }

    server(server, figure, stage) {
        const [, answers] = stage.selected;
        const questions = answers.map(([question, answer]) => [question, wordsOfPage(answer)]);
        this.#draw(
            `${serverName(server.id)} · ${rolesOf(figure)[0]}`,
            { fields: fieldsOf(server, !stage.shown.commits), questions },
            [],
            mayAsk(stage) ? questionsOnServer(server.id) : [],
        );
    }

    message(message, isThere) {
        const { from, to, fields } = message;
        const questions = isThere ? [] : [["It is no longer on the way.", ""]];
        this.#draw(`${nameOf(message)} · ${serverName(from)} → ${serverName(to)}`, { fields, questions }, isThere ? actionsOnMessage(message) : []);
    }

    /** The chosen link. */
    link({ from, to, what }) {
        const hint = "Click a link to choose it, and again for its other direction.";
        this.#draw(`Link ${serverName(from)} → ${serverName(to)}`, { fields: [], questions: [[what.replace(/^.*?: (.)/, (_, first) => first.toUpperCase()), ""], ["", hint]] }, LINK_ACTIONS);
    }

    /** The messages in flight, or all that can happen next. */
    list({ title, choices, chosen, details }, keys) {
        const applies = new Set(keys.map(([key]) => key));
        const name = title.replace(/ · g .*/, "");
        show(this.#title, name, () => [name]);
        const choose = (number) => () =>
            this.#host.act((lab) => {
                for (let left = Math.abs(number - chosen); left > 0; left -= 1) {
                    perform(lab, number < chosen ? "↑" : "↓");
                }
            });
        const isNew = show(this.#facts, [choices, chosen], () => [
            make(
                "div",
                { class: "choices" },
                choices.map(([label, says], number) =>
                    make(
                        "button",
                        { "aria-pressed": String(number === chosen), on: choose(number) },
                        make("b", {}, label),
                        ` ${says}`,
                    ),
                ),
            ),
            make("p", {}, choices.length ? details.join(" ") : "No message is on its way. Pause, press Write, and click one in the picture."),
        ]);
        if (isNew) {
            this.#facts.querySelector("[aria-pressed=true]")?.scrollIntoView({ block: "nearest" });
        }
        const actions = LIST_ACTIONS.filter(([, key]) => applies.has(key));
        show(this.#actions, actions, () => this.#buttons(actions));
    }

    #buttons(actions) {
        const run = (words) => (/^:(?!why)/.test(words) ? this.#on.handle(words.slice(1)) : this.#host.act((lab) => perform(lab, words)));
        return actions.map(([label, words]) => make("button", { on: () => run(words) }, label));
    }

    /** `entry` is the explained entry, if the user may ask about it. */
    why({ thing, sentence, rule, section, values, otherwise }, entry) {
        this.#draw(
            thing ? `Why? ${thing}` : "Why?",
            {
                fields: [],
                questions: [
                    [sentence.replace(` (${section})`, ""), ""],
                    ["", ruleOf({ rule, section })],
                    ...values.map((value) => ["", value]),
                    ["", otherwise],
                ].filter((line) => line.join("")),
            },
            [],
            entry ? questionsOnEntry(entry) : [],
        );
    }
}
