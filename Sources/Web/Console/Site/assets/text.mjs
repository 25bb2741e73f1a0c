// All texts of the console, in the language of whoever reads them.

import modules from './all/texts.mjs';

/** Texts by key, each in the languages in the order of `languages`. */
export const texts = Object.assign({}, ...modules.flatMap(Object.values));
export const languages = ['en', 'de'];

let language = 0;

/** The language that is spoken, as a tag for `Intl` and for documents. */
export const languageTag = () => languages[language];

/** Chooses the first of these tags that there are texts for; English without any. */
export function chooseLanguage(tags) {
    const known = tags
        .map(tag => languages.indexOf(String(tag).toLowerCase().split('-')[0]))
        .find(index => index >= 0);
    language = known ?? 0;
}

/**
 * A text. `{name}` stands for a value, and `{count|one|many}` for the form that fits a number.
 * @param {string} key
 * @param {object} [values]
 */
export function t(key, values = {}) {
    const text = texts[key]?.[language] ?? key;
    return text.replace(/\{(\w+)(?:\|([^|}]*)\|([^}]*))?\}/g, (_, name, one, many) => {
        if (one === undefined) return String(values[name] ?? '');
        return values[name] === 1 ? one : many;
    });
}

/** Whether there is a text: for words of the API that may be newer than this page. */
export const hasText = key => Object.hasOwn(texts, key);
