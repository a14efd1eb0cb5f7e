// The picture in sentences, for screen readers. Each server has a label of its own, and the logs have a table.

/** @import { Stage } from "./stage.js" */

import { answerOf } from "client";
import { make, show } from "dom";
import { serverName } from "names";

/** The most messages that are named. A busy cluster has more than a listener can follow. */
const MESSAGES = 12;

/** @param {number[]} ids */
const namesOf = (ids) => ids.map(serverName).join(", ");

/** @param {Stage} stage */
export function networkOf({ picture: { islands, faults }, cut }) {
    const groups = islands.length > 1 ? islands.map(({ servers, titles }) => `Partition, group of ${[namesOf(servers), titles[0]].filter(Boolean).join(": ")}`) : [];

    // The partition says enough about the links between its groups.
    const inner = cut.filter((ends) => islands.some(({ servers }) => ends.every((id) => servers.includes(id))));
    const links = inner.map(([from, to]) => `The link from ${serverName(from)} to ${serverName(to)} is cut`);

    const own = faults.flatMap((fault) => ("at" in fault ? `Fault at ${namesOf([fault.at].flat())}: ${fault.words[0]}` : []));
    return [...groups, ...links, ...own];
}

/** @param {Stage} stage */
function clientOf({ picture: { client, showsClient }, requests, shown }) {
    if (!client || !showsClient) {
        return [];
    }
    const sentences = requests.map((request) => {
        const receiver = request.to === null ? "" : ` to ${serverName(request.to)}`;
        return `The client has sent ${request.sent}${receiver}: ${answerOf(request, shown).text}`;
    });
    return sentences.length ? sentences : ["The client has sent no request"];
}

/**
 * A listener can't hear the style of a verdict, so words take its place.
 * @param {Stage} stage
 */
function verdictsOf({ picture: { servers, client, showsClient } }) {
    const ofClient = showsClient ? (client ?? []).flatMap(({ verdict }) => (verdict ? [verdict] : [])) : [];
    return [...servers.flatMap(({ verdicts }) => verdicts), ...ofClient].map(([whole]) => `Only you know this: ${whole.slice(1, -1)}`);
}

/** @param {Stage} stage */
function messagesOf({ picture, messages }) {
    const all = messages.map((message, place) => ({ ...message, label: picture.labels[place] }));
    const named = [...all.filter(({ held }) => held !== null), ...all.filter(({ held, label }) => held === null && label)];
    const sentences = named.map(({ from, to, held, label }) => `${held === null ? "Message" : "Held message"} from ${serverName(from)} to ${serverName(to)}: ${label || "heartbeat"}`);

    const rest = sentences.length - MESSAGES;
    return rest > 0 ? [...sentences.slice(0, MESSAGES), `Further messages: ${rest}`] : sentences;
}

/** @param {Stage} stage */
function marksOf({ picture: { deciding } }) {
    if (!deciding) {
        return [];
    }
    const { marks, comparison, pointer } = deciding;
    return [
        ...marks.map(({ server, index }) => `Marked: entry ${index} of ${serverName(server)}`),
        ...(comparison ? [`${serverName(comparison.server)} finds: ${comparison.texts[0]}`] : []),
        ...(pointer ? [`At entry ${pointer.index}: ${pointer.text}`] : []),
    ];
}

/**
 * Returns what can come of a move in a level, apart from the network.
 * @param {Stage} stage
 */
export const effectsOf = (stage) => [...clientOf(stage), ...verdictsOf(stage)];

/**
 * @param {HTMLElement} element a list
 * @param {Stage} stage
 */
export function drawDescription(element, stage) {
    const sentences = [networkOf, clientOf, verdictsOf, messagesOf, marksOf].flatMap((describe) => describe(stage));
    element.hidden = sentences.length === 0;
    show(element, sentences, () => sentences.map((sentence) => make("li", {}, `${sentence}.`)));
}
