// Makes the keys of the program work on all keyboard layouts.

/**
 * The signs of a US keyboard, without and with Shift, by `KeyboardEvent.code`.
 * @type {Record<string, string>}
 */
const SIGNS = {
    Minus: "-_",
    Equal: "=+",
    BracketLeft: "[{",
    BracketRight: "]}",
    Backslash: "\\|",
    Semicolon: ";:",
    Comma: ",<",
    Period: ".>",
    Slash: "/?",
};

/** The signs that are keys of the program. They count wherever a layout has them. */
const USED = /^[-+=,./:<>?[\]|]$/;
/** What a layout types in place of Latin letters, for example Cyrillic, Greek, Arabic or Thai. */
const OTHER_SCRIPT = /^[^\p{Script=Latin}\p{Script=Common}]+$/u;

/**
 * @typedef {object} Press
 * @property {string} key named like `KeyboardEvent.key`
 * @property {boolean} ctrlKey
 * @property {boolean} altKey
 * @property {boolean} shiftKey
 */

/**
 * Returns the key that the user means.
 * @param {KeyboardEvent} event
 * @param {boolean} isText true if keys type text now
 * @returns {Press}
 */
export function pressOf(event, isText) {
    const { key, code, ctrlKey, altKey, shiftKey } = event;
    const isCharacter = [...key].length === 1;
    // Windows reports AltGr as Ctrl and Alt. macOS reports Option as Alt.
    const isThirdLevel = altKey && !/[a-z\d ]/i.test(key) && !SIGNS[code]?.includes(key);
    if (isCharacter && (event.getModifierState("AltGraph") || isThirdLevel)) {
        return { key, ctrlKey: false, altKey: false, shiftKey };
    }
    return { key: isText ? key : (byPosition(event, isCharacter) ?? key), ctrlKey, altKey, shiftKey };
}

/**
 * Returns the key at this position of a US keyboard, if the program has no use for the layout's own.
 * @param {KeyboardEvent} event
 * @param {boolean} isCharacter
 */
function byPosition({ key, code, shiftKey }, isCharacter) {
    const [, letter, digit] = /^(?:Key(.)|Digit(.))$/.exec(code) ?? [];
    if (digit) {
        // French and Czech layouts need Shift for digits.
        return isCharacter && !shiftKey && !USED.test(key) && !/\d/.test(key) ? digit : undefined;
    }
    // An input method for Chinese, Japanese or Korean says only "Process".
    if (key !== "Process" && !OTHER_SCRIPT.test(key)) {
        return undefined;
    }
    return letter ? (shiftKey ? letter : letter.toLowerCase()) : SIGNS[code]?.[Number(shiftKey)];
}

/**
 * Lets a field keep the ends of pasted lines, as the sign that the program has for them. A browser would
 * turn them into spaces.
 * @param {HTMLInputElement} field
 */
export function keepLineEnds(field) {
    field.addEventListener("paste", (event) => {
        const text = event.clipboardData?.getData("text/plain") ?? "";
        const lines = text.split(/[\r\n]/).filter((line) => line !== "");
        if (lines.length > 1) {
            event.preventDefault();
            field.setRangeText(lines.join("↵"), field.selectionStart ?? 0, field.selectionEnd ?? 0, "end");
            field.dispatchEvent(new InputEvent("input"));
        }
    });
}
