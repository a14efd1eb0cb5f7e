// The manual is a folder beside the page. A copy of the single file lacks it.

/**
 * Opens the manual in a new tab.
 * @param {() => void} missing is called if there is no manual
 */
export function openManual(missing) {
    // A page from a disk may load a picture, but can't fetch a file.
    const probe = new Image();
    probe.addEventListener("error", missing);
    probe.addEventListener("load", () => window.open("manual/index.html", "_blank", "noopener"));
    probe.src = "manual/favicon.svg";
}
