// What the user has chosen in the picture, and the details about it.

/** @import { Reactions } from "./gestures.js" */
/** @import { Entry, Host, Lab, Message, Stage } from "./stage.js" */

import { Details } from "details";
import { perform } from "dom";
import { isEditing, moveCursor } from "editor";
import { leads } from "servers";

export class Inspector {
    #element;
    #host;
    #stage;
    #details;
    /** The chosen message, as it was last seen, and whether time ran before. @type {{ message: Message, ran: boolean } | null} */
    #caught = null;
    /** The entry that the user clicked last, and its name in the explanation. @type {{ entry?: Entry, thing?: string } | null} */
    #explained = null;

    /**
     * @param {HTMLElement} element
     * @param {Host} host
     * @param {() => Stage} stage returns the moment on the screen
     */
    constructor(element, host, stage) {
        this.#element = element;
        this.#host = host;
        this.#stage = stage;
        this.#details = new Details(element, host, { close: () => this.close(), handle: (/** @type {string} */ command) => this.#handle(command) });
    }

    get isOpen() {
        return !this.#element.hidden;
    }

    /** Returns the server and the message that the picture marks. */
    chosen() {
        const { shown, verbs, servers, selected, picture, open } = this.#stage();
        // With two leaders, "the leader" does not say where a verb acts.
        const isUnclear = picture.servers.filter(leads).length > 1;
        const isActedOn = shown.tools ? isUnclear || picture.inspected !== null || open?.entry !== undefined : verbs.length > 0 && servers.length > 1;
        return { server: isActedOn ? selected?.[0] : undefined, message: open?.messages?.chosen ?? this.#caught?.message.id };
    }

    /** @returns {Omit<Reactions, "change">} */
    get reactions() {
        return {
            server: (id) => this.#chooseServer(id),
            row: (id) => (isEditing(this.#stage()) ? this.#host.act((lab) => moveCursor(lab, id, null)) : this.#chooseServer(id)),
            entry: (id, index) => this.#host.act((lab) => this.#chooseEntry(lab, id, index)),
            link: (one, other) => this.#cut(one, other),
            message: (id) => this.#catch(id),
            ground: () => (this.isOpen || this.#stage().open?.why) && this.close(),
            mayDrag: () => this.#stage().shown.tools && this.#stage().servers.length > 1,
            drop: (id, groups) => this.#regroup(id, groups),
        };
    }

    /** Another cluster is shown. */
    forget() {
        this.#caught = null;
    }

    close() {
        const { open } = this.#stage();
        const caught = this.#caught;
        this.#caught = null;
        this.#host.act((lab) => {
            if (open) {
                perform(lab, "Esc");
            } else if (caught) {
                lab.command(caught.ran ? "run" : "pause");
            } else {
                // What nothing marks must not be selected: a verb would act on it.
                lab.command("follow");
            }
        });
    }

    /** @param {number} id */
    #chooseServer(id) {
        const { shown, open, picture } = this.#stage();
        const isAnswer = !shown.tools || (open && !open.why);
        this.#caught = null;
        this.#host.act((lab) => {
            if (open?.why) {
                perform(lab, "Esc");
            }
            if (!isAnswer && !open && picture.inspected === id) {
                lab.command("follow");
            } else {
                lab.tap(id);
            }
        });
    }

    /** @type {(lab: Lab, id: number, index: number) => void} */
    #chooseEntry(lab, id, index) {
        const stage = this.#stage();
        if (!stage.shown.tools) {
            lab.tap(id);
        } else if (isEditing(stage)) {
            moveCursor(lab, id, index);
        } else {
            lab.command(`why ${id} ${index}`);
            const entry = stage.servers.find((server) => server.id === id)?.log.find((own) => own.index === index);
            this.#explained = { entry, thing: JSON.parse(lab.view()).why?.thing };
        }
    }

    /**
     * Stops time, so that the user can read a message, and drop or hold it.
     * @param {number} id
     */
    #catch(id) {
        const { shown, messages, runs, open } = this.#stage();
        const message = messages.find((own) => own.id === id);
        if (!shown.tools || !message) {
            return;
        }

        this.#caught = { message, ran: runs || Boolean(this.#caught?.ran) };
        this.#host.act((lab) => {
            if (open) {
                perform(lab, "Esc");
            }
            lab.command("pause");
        });
    }

    /**
     * Acts on the caught message. Time then goes on, and shows the effect.
     * @param {string} command
     */
    #handle(command) {
        const ran = this.#caught?.ran;
        this.#caught = null;
        this.#host.act((lab) => {
            lab.command(command);
            if (ran && !lab.isError()) {
                lab.command("run");
            }
        });
    }

    /**
     * Cuts a link both ways, or restores it.
     * @type {(one: number, other: number) => void}
     */
    #cut(one, other) {
        const { shown, open, servers, cut } = this.#stage();
        if (!shown.tools) {
            return;
        }

        const chosen = open?.link;
        if (!chosen) {
            const isCut = cut.some((link) => link.includes(one) && link.includes(other));
            this.#host.act((lab) => lab.command(`${isCut ? "restore" : "cut"} ${one}-${other}`));
            return;
        }

        // The arrow keys choose another link: up and down its first server, left and right the second.
        /** @param {number} id */
        const placeOf = (id) => servers.findIndex((server) => server.id === id);
        /** @type {(steps: number, back: string, on: string) => string[]} */
        const keysOf = (steps, back, on) => Array(Math.abs(steps)).fill(steps < 0 ? back : on);
        const [from, to] = chosen.from === one && chosen.to === other ? [other, one] : [one, other];
        const keys = [...keysOf(placeOf(from) - placeOf(chosen.from), "↑", "↓"), ...keysOf(placeOf(to) - placeOf(chosen.to), "←", "→")];
        this.#host.act((lab) => perform(lab, keys.join(" ")));
    }

    /**
     * The user has dropped a server.
     * @type {(id: number, groups: number[][]) => void}
     */
    #regroup(id, groups) {
        const { open, picture } = this.#stage();
        /** @param {number[][]} all */
        const companionsOf = (all) => `${all.find((group) => group.includes(id))?.toSorted((one, other) => one - other)}`;
        const isMoved = companionsOf(groups) !== companionsOf(picture.islands.map(({ servers }) => servers));

        this.#host.act((lab) => {
            if (isMoved && open) {
                perform(lab, "Esc");
            }
            if (isMoved) {
                lab.command(groups.length > 1 ? `partition ${groups.join("|")}` : "heal");
            }
        });
    }

    draw() {
        const stage = this.#stage();
        const { servers, messages, open, why, picture, shown, runs } = stage;
        if (runs) {
            this.#caught = null;
        }

        const place = !shown.tools || open?.why || open?.partition || open?.linkFrom || isEditing(stage) ? -1 : servers.findIndex(({ id }) => id === picture.inspected);
        // A chain has its place in the Story.
        const isWhy = open?.why && !stage.outcomes.chain && why;
        this.#element.hidden = !(isWhy || open?.link || open?.messages || this.#caught || place >= 0);
        this.#element.classList.toggle("server", !(isWhy || open?.link || open?.messages || this.#caught));

        if (isWhy) {
            const isEntry = stage.mayAsk && why.thing && why.thing === this.#explained?.thing;
            this.#details.why(why, isEntry && this.#explained?.entry);
        } else if (open?.link) {
            this.#details.link(open.link);
        } else if (open?.messages) {
            this.#details.list(open.messages.list, stage.keys);
        } else if (this.#caught) {
            // Its fields are known only while time stands still.
            const now = messages.find(({ id }) => id === this.#caught?.message.id);
            this.#caught.message = now ?? this.#caught.message;
            this.#details.message(this.#caught.message, Boolean(now));
        } else if (place >= 0) {
            this.#details.server(servers[place], picture.servers[place], stage);
        }
    }
}
