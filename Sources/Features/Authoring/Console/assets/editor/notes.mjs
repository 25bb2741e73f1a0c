// The findings of the server's check, and the fields that they are about.

const warningForm = /^(?:[^\n]*?: warning: )?(?:'([^']*)': )?([^]*)$/;

/** @returns {{elementId?: string, message: string, advice?: string, isWarning?: boolean}[]} problems first */
export function notesOf({ findings = [], warnings = [] } = {}) {
    const note = text => {
        const [, elementId, message] = warningForm.exec(text);
        return { elementId, message, isWarning: true };
    };
    return [...findings, ...[...new Set(warnings)].map(note)];
}

const oneLine = text => text.replace(/\s+/g, ' ').trim();
const isLetter = character => /[\p{L}\p{N}_]/u.test(character ?? '');

/** Not as a part of a longer name. */
function hasPart(text, excerpt) {
    const part = oneLine(excerpt.replace(/…$/, ''));
    for (let at = text.indexOf(part); part && at >= 0; at = text.indexOf(part, at + 1)) {
        const goesOn = !excerpt.endsWith('…') && isLetter(part.at(-1)) && isLetter(text[at + part.length]);
        if (!goesOn && !(isLetter(part[0]) && isLetter(text[at - 1]))) return true;
    }
    return false;
}

/**
 * A finding names its element, and quotes what is wrong. It belongs to the expressions of that element that have the
 * first such quotation.
 * @param {object[]} notes of one element
 * @param {{text: string, isFEEL?: boolean}[]} fields
 * @returns {(text: string) => object[]} the notes of the field with this text
 */
export function notesByText(notes, fields) {
    const placed = notes.map(note => {
        const quoted = [...`${note.message} ${note.advice ?? ''}`.matchAll(/(?<!\w)'(.+?)'(?!\w)/g)];
        const needsEquals = note.message.includes('[missing-equals]');
        const fits = ({ text, isFEEL }, excerpt) =>
            needsEquals
                ? `=${oneLine(text)}` === excerpt
                : (isFEEL || /^=|\{\{/.test(text)) && hasPart(oneLine(text), excerpt);
        const found = quoted.map(([, excerpt]) => fields.filter(field => fits(field, excerpt)));
        return { note, texts: found.find(some => some.length > 0)?.map(field => field.text) ?? [] };
    });
    return text => placed.filter(({ texts }) => texts.includes(text)).map(({ note }) => note);
}
