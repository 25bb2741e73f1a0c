// How wide texts are, and where lines break. Measured by a table, so that a diagram is the same wherever it is drawn.

/** Widths of the characters from space to tilde in Helvetica, Arial and Liberation Sans, in thousandths of the size. */
const widths = [
    278, 278, 355, 556, 556, 889, 667, 191, 333, 333, 389, 584, 278, 333, 278, 278, 556, 556, 556, 556, 556, 556, 556,
    556, 556, 556, 278, 278, 584, 584, 584, 556, 1015, 667, 667, 722, 722, 667, 611, 778, 722, 278, 500, 667, 556,
    833, 722, 778, 667, 778, 722, 667, 611, 722, 667, 944, 667, 667, 611, 278, 278, 278, 469, 556, 333, 556, 556, 500,
    556, 556, 278, 556, 556, 222, 222, 500, 222, 833, 556, 556, 556, 556, 333, 500, 278, 556, 500, 722, 500, 500, 500,
    334, 260, 334, 584,
];
const textLimit = 2_000;

export function widthOf(text, size) {
    let sum = 0;
    for (const character of text) {
        const code = character.codePointAt(0);
        sum += widths[code - 32] ?? (code < 0x2e80 ? 580 : 1000);
    }
    return (sum * size) / 1000;
}

/** The longest beginning of a word that fits; at least one character. */
function fittingPart(word, size, width) {
    const characters = [...word];
    let count = 1;
    while (count < characters.length && widthOf(characters.slice(0, count + 1).join(''), size) <= width) count += 1;
    return characters.slice(0, count).join('');
}

/**
 * Breaks a text into lines.
 * @param {string} text may have line breaks of its own
 * @param {{size: number, width: number, lines?: number}} room the last line ends with an ellipsis if there are more
 * @returns {string[]}
 */
export function wrapped(text, { size, width, lines = 50 }) {
    const result = [];
    for (const paragraph of text.slice(0, textLimit).split(/\r?\n/)) {
        let line = '';
        // A hyphen ends a part that may stand alone.
        for (let word of paragraph.match(/[^\s-]*-+|[^\s-]+|\s+/g) ?? []) {
            if (/^\s/.test(word)) {
                if (line) line += ' ';
                continue;
            }
            if (line && widthOf(line + word, size) > width) {
                result.push(line.trimEnd());
                line = '';
            }
            while (!line && widthOf(word, size) > width && [...word].length > 1) {
                const part = fittingPart(word, size, width);
                result.push(part);
                word = word.slice(part.length);
            }
            line += word;
        }
        result.push(line.trimEnd());
    }
    if (result.length <= lines) return result;
    const last = result[lines - 1];
    return [...result.slice(0, lines - 1), `${last.slice(0, Math.max(1, last.length - 1))}…`];
}
