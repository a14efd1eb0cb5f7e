// Pictures as files: those that a lecture shows, and PNG for other slides.

/** Pixels of a PNG file for each unit of its SVG, so that it is sharp on a projector. */
const SCALE = 2;

/** @param {string} name */
export const isPicture = (name) => /\.(png|jpe?g|gif|webp|svg)$/i.test(name);

/**
 * Returns an address that contains a whole file.
 * @param {Blob} file
 * @returns {Promise<string>}
 */
export function addressOf(file) {
    return new Promise((resolve, reject) => {
        const reader = new FileReader();
        reader.addEventListener("load", () => resolve(`${reader.result}`));
        reader.addEventListener("error", () => reject(reader.error));
        reader.readAsDataURL(file);
    });
}

/**
 * Lets the browser rasterise the text of an SVG file.
 * @param {string} svg
 * @returns {Promise<Blob>}
 */
export async function pngOf(svg) {
    const image = new Image();
    image.src = await addressOf(new Blob([svg], { type: "image/svg+xml" }));
    await image.decode();

    const canvas = document.createElement("canvas");
    canvas.width = Math.round(image.width * SCALE);
    canvas.height = Math.round(image.height * SCALE);
    canvas.getContext("2d")?.drawImage(image, 0, 0, canvas.width, canvas.height);

    return new Promise((resolve, reject) => {
        canvas.toBlob((png) => (png ? resolve(png) : reject(new Error("The browser can't make a PNG file."))));
    });
}
