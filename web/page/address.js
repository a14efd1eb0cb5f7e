// Reads and writes the part of a link after `#`. Mail and chat programs escape links, wrap them, and
// include the punctuation around them. The reader undoes that, and reports what it can't understand.

/**
 * @typedef {object} Part
 * @property {(text: string) => unknown} read returns the value, or `undefined` if the text is wrong
 * @property {string} example
 * @property {boolean} [opens] true if the Lab gets the part as its option `open`
 * @property {(string | null)[]} [needs] the parts to which this one belongs. `null` means a new cluster
 */

/** @param {string} text */
const asNumber = (text) => (/^\d{1,15}$/.test(text) ? Number(text) : undefined);

/** @param {string} text */
const asName = (text) => text.replace(/[\u2010-\u2015\u2212]/g, "-") || undefined;

/** @param {string} text */
function asPlace(text) {
    const [, first, second] = /^(\d{1,3})(?:\.(\d{1,4}))?$/.exec(text) ?? [];
    return first ? [Number(first), Number(second ?? 1)] : undefined;
}

/**
 * An `a` after the numbers means that the slide is played.
 * @param {string} text
 */
const asSlide = (text) => (asPlace(text.replace(/a$/, "")) ? text : undefined);

/** @param {string} text */
const asStep = (text) => (!text || asPlace(text) || /^[a-z][a-z\d-]*(\.[a-z-]+)?$/i.test(text) ? text : undefined);

/** @param {string} text */
const asSeed = (text) => (!text || asNumber(text.replace(/^g\d+-(\d+)(-[a-z]+)*$/i, "$1")) !== undefined ? text : undefined);

/** @param {string} text */
const asView = (text) => ["cluster", "text"].find((view) => view === text.toLowerCase());

/** @param {string} text */
function asCode(text) {
    // A reply quotes each line of a wrapped code. Word processors turn `--` into a long dash.
    const joined = text.replace(/\s[\s>]*/g, "").replaceAll("\u2014", "--");
    return /rp\d+\.[\w-]*/.exec(asName(joined) ?? "")?.[0] ?? joined;
}

/**
 * All parts of a link. If several of them open something, the first one in this table counts.
 * @type {Record<string, Part>}
 */
const PARTS = {
    scene: { opens: true, read: asName, example: "figure-8" },
    lecture: { opens: true, read: asName, example: "45-minutes" },
    share: { opens: true, read: asCode, example: "rp1.…" },
    learn: { opens: true, read: asStep, example: "3.2" },
    task: { opens: true, read: asName, example: "two-down" },
    quiz: { opens: true, read: asSeed, example: "7" },
    without: { opens: true, read: asName, example: "up-to-date-check" },
    logs: { opens: true, read: asName, example: "1+1+2/1/1+3" },
    possible: { needs: ["logs"], read: (text) => text, example: "S2+leads+next" },
    student: { needs: ["task"], read: (text) => text || undefined, example: "Ada" },
    from: { needs: ["lecture", "share"], read: asSlide, example: "3.2" },
    nodes: { needs: [null], read: asNumber, example: "3" },
    seed: { needs: [null], read: asNumber, example: "42" },
    note: { read: asNumber, example: "2" },
    view: { read: asView, example: "text" },
};

const NAME = `(?:${Object.keys(PARTS).join("|")})`;
const EQUALS = "(?:=3D|=|%(?:25)*3D|&#0*61;|&#x3D;|&equals;)";
const AMPERSAND = String.raw`(?:&|%(?:25)*26|\\u0026)(?:(?:amp|#0*38|#x26)(?:;|%(?:25)*3B))*`;
/** The beginning of a known part, however it was escaped. */
const BEGINNING = new RegExp(`(?:^|${AMPERSAND}|[?#;])(${NAME})${EQUALS}`, "gi");
/** Parts that newsletters and social networks add. */
const TRACKING = /^(utm_\w+|fbclid|gclid|igshid|mc_[ce]id)=/i;
/** The rest of the HTML or Markdown around a link. */
const MARKUP = /(?:&(?:quot|gt|lt|nbsp|apos|#0*3[49]|#x2[27]);|(?:\]|%5D)\(|(?:<|%3C)(?:\/|br)|(?:"|%22)(?:>|%3E)).*/is;
/** Punctuation after a link. A share code can end with `-` or `_`. */
const AFTER_CODE = /[^\p{L}\p{N}_-]+$/u;
/** Logs can end with a dash, which is an empty log. */
const AFTER_LOGS = /[^\p{L}\p{N}\u2010-\u2015\u2212-]+$/u;
/** Unknown logs look like punctuation. */
const UNKNOWN_LOGS = /^(?:\s*[/:]\s*\?)*/;
const AFTER_WORD = /[^\p{L}\p{M}\p{N}]+$/u;

/**
 * Splits a fragment into its parts, which are still percent-encoded.
 * @param {string} fragment
 */
const split = (fragment) =>
    fragment
        .replace(/^(?:[#?!/]|%23|%20)+/, "")
        .replace(MARKUP, "")
        .replace(/(?:\\|%5C)(?=[-_&=.#)])/gi, "")
        .replace(BEGINNING, "&$1=")
        .split(/&(?:amp;)*|\?(?=\w+=)/)
        .filter((part) => part && !TRACKING.test(part));

/**
 * Decodes a value. Unlike `decodeURIComponent`, it accepts a stray `%`.
 * @param {string} text
 */
const decode = (text) => new URLSearchParams(`_=${text.replaceAll("&", "%26")}`).get("_") ?? "";

/**
 * Returns a value without escapes, invisible characters and the punctuation after it.
 * @param {string} name
 * @param {string} encoded
 */
function clean(name, encoded) {
    if (name === "student") {
        // The name decides the variant of a task. An encoded full stop belongs to it.
        return decode(encoded.replace(/[.,;:!?)\]'*]+$/, "")).replace(/[\s">»”’…。]+$/, "").trim();
    }
    const text = decode(decode(encoded)).replace(/\p{Cf}/gu, "");
    if (name === "logs") {
        return text.replace(AFTER_LOGS, (tail) => UNKNOWN_LOGS.exec(tail)?.[0] ?? "").trim();
    }
    return text.replace(name === "share" ? AFTER_CODE : AFTER_WORD, "").trim();
}

/**
 * @typedef {object} Link
 * @property {string[]} opens values for the Lab's option `open`, to be tried in this order
 * @property {Record<string, unknown>} options further options of the Lab
 * @property {number} [note] the note to turn to. 0 hides the notes
 * @property {string} [view]
 * @property {string[]} problems a message for each part that is ignored
 */

/**
 * Returns what a link asks for.
 * @param {string} fragment for example `#scene=figure-8&note=2`
 * @returns {Link}
 */
export function readLink(fragment) {
    /** @type {Record<string, any>} */
    const values = {};
    const problems = [];
    for (const part of split(fragment)) {
        const [key, ...rest] = part.split("=");
        const name = clean("", key).toLowerCase();
        const known = Object.hasOwn(PARTS, name) ? PARTS[name] : undefined;
        const value = known?.read(clean(name, rest.join("=")));
        const ignored = `“${decode(part).slice(0, 60)}” in the link is ignored.`;
        if (!known) {
            if (name || rest.length) {
                problems.push(`${ignored} A link looks like #scene=figure-8 or #nodes=3&seed=42.`);
            }
        } else if (value === undefined) {
            problems.push(`${ignored} It must look like ${name}=${known.example}.`);
        } else if (name in values && `${values[name]}` !== `${value}`) {
            problems.push(`${ignored} Give ${name} only once.`);
        } else {
            values[name] = value;
        }
    }
    const kind = Object.keys(PARTS).find((name) => PARTS[name].opens && name in values) ?? null;
    const { note, view, ...options } = values;
    for (const name of Object.keys(options)) {
        const { opens, needs = [kind] } = PARTS[name];
        const lacksSlides = name === "from" && kind === "share" && !/^rp[23]\./.test(values.share);
        const isUseless = opens ? name !== kind : !needs.includes(kind) || lacksSlides;
        if (isUseless) {
            const reason = opens || !needs[0] || lacksSlides ? `It does not go with ${kind}.` : `It needs ${needs.join(" or ")}.`;
            problems.push(`“${name}” in the link is ignored. ${reason}`);
        }
        if (opens || isUseless) {
            delete options[name];
        }
    }
    if (options.from?.endsWith("a")) {
        options.played = true;
    }
    if (options.from) {
        options.from = asPlace(options.from.replace(/a$/, ""));
    }
    return { opens: kind ? opensOf(kind, values[kind], fragment) : [], options, note, view, problems };
}

/**
 * Returns the possible meanings of the part that opens something.
 * @param {string} kind
 * @param {string} value
 * @param {string} fragment
 */
function opensOf(kind, value, fragment) {
    if (kind === "logs") {
        return [`logs=${value}`];
    }
    // The name of a user's save can end with punctuation, so the exact name comes first.
    const exact = PARTS[kind].read === asName ? new URLSearchParams(fragment.slice(1)).get(kind) : null;
    // Chat programs write italics between underscores.
    const meanings = [exact ?? value, value, value.replace(AFTER_WORD, "")];
    return [...new Set(meanings)].map((meaning) => `${kind}=${meaning}`);
}

/**
 * Encodes a value, and the punctuation at its end, which the reader would drop.
 * @param {string} value
 */
const encode = (value) =>
    encodeURIComponent(value)
        .replaceAll("%2C", ",")
        .replace(/[.,!)'*]$/, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);

/**
 * Returns one part of a link. Logs and their question stay readable.
 * @param {string} name
 * @param {string} value
 */
function writePart(name, value) {
    const isReadable = name === "logs" || name === "possible";
    return `${name}=${isReadable ? encode(value).replace(/(%20)?%2F(%20)?/g, "/").replaceAll("%20", "+") : encode(value)}`;
}

/**
 * Returns the fragment for these parts.
 * @param {string[][]} parts names and values
 */
export function writeLink(parts) {
    return `#${parts.map(([name, value]) => (value ? writePart(name, value) : name)).join("&")}`;
}

/**
 * Returns the fragment with another value for one of its parts.
 * @param {string} fragment
 * @param {string} name
 * @param {string | null} value `null` removes the part
 */
export function withPart(fragment, name, value) {
    const others = split(fragment).filter((part) => clean("", part.split("=")[0]).toLowerCase() !== name);
    return `#${[...others, ...(value === null ? [] : [writePart(name, value)])].join("&")}`;
}
