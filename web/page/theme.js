// Dark or light: the user's choice, or else that of the system.

const THEME = "raft-play/theme";

/** @returns {"dark" | "light"} */
function readTheme() {
    let chosen = null;
    try {
        chosen = localStorage.getItem(THEME);
    } catch {
        // A sandbox has no storage.
    }
    const isDark = chosen ? chosen === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
    return isDark ? "dark" : "light";
}

const { dataset } = document.documentElement;
dataset.theme = readTheme();

export const getTheme = () => dataset.theme;

export function toggleTheme() {
    const theme = dataset.theme === "dark" ? "light" : "dark";
    dataset.theme = theme;
    try {
        localStorage.setItem(THEME, theme);
    } catch {
        // The choice then lasts until the page is closed.
    }
}
