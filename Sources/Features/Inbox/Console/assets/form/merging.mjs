// Brings what was entered into a form together with what has happened elsewhere: to the variables, or in another tab.
//
// What a form has `shown` is nested like the variables. A list is an array of rows, and a field is its value's JSON.

import { JSONText, serialized } from '../json.mjs';

/** Keys of forms are their authors' choice, and may be `__proto__`. */
export const emptyValues = () => Object.create(null);

const isObject = value =>
    typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof JSONText);
const member = (object, name) => (isObject(object) && Object.hasOwn(object, name) ? object[name] : undefined);
const namesIn = (...objects) => [...new Set(objects.flatMap(object => (isObject(object) ? Object.keys(object) : [])))];

function objectOf(names, valueOf) {
    const object = emptyValues();
    for (const name of names) {
        const value = valueOf(name);
        if (value !== undefined) object[name] = value;
    }
    return object;
}

/** A copy that `setValue` continues, which it does only with objects without a prototype. */
export function restored(value) {
    if (Array.isArray(value)) return value.map(restored);
    return isObject(value) ? objectOf(namesIn(value), name => restored(value[name])) : value;
}

export const only = (object, names) => objectOf(names, name => member(object, name));

/** A field that only one of them shows does not count. */
export function hasChanged(before, now) {
    if (before === undefined || now === undefined) return false;
    if (Array.isArray(before) && Array.isArray(now)) {
        return before.length !== now.length || now.some((row, index) => hasChanged(before[index], row));
    }
    if (!isObject(before) || !isObject(now)) return before !== now;
    return namesIn(now).some(name => hasChanged(member(before, name), now[name]));
}

/** What is shown now, and the fields that were shown before and are hidden. */
export function withHidden(now, before) {
    if (Array.isArray(now) && Array.isArray(before) && !hasChanged(before, now)) {
        return now.map((row, index) => withHidden(row, before[index]));
    }
    if (!isObject(now) || !isObject(before)) return now ?? before;
    return objectOf(namesIn(now, before), name => withHidden(member(now, name), member(before, name)));
}

/** For each row that there is now, the index of the one that it continues: an equal one, or else the most similar. */
function originsOf(before, now) {
    const free = new Set(before.keys());
    const claim = index => (free.delete(index) ? index : undefined);
    const similar = row => {
        const names = namesIn(row);
        const likeness = index => names.filter(name => !hasChanged(member(before[index], name), row[name])).length;
        const [best, second] = [...free].map(index => [likeness(index), index]).sort(([one], [other]) => other - one);
        return best && 2 * best[0] >= names.length && best[0] !== second?.[0] ? best[1] : undefined;
    };
    const equal = now.map(row => claim([...free].find(index => !hasChanged(before[index], row))));
    return now.map((row, index) => equal[index] ?? claim(similar(row)));
}

/** What was entered, with each row's entries at the row that it has become, and with the rows that are new. */
export function rebased(entered, before, now) {
    if (isObject(entered)) {
        return objectOf(namesIn(entered), name => rebased(entered[name], member(before, name), member(now, name)));
    }
    if (![entered, before, now].every(Array.isArray) || !hasChanged(before, now)) return entered;
    const origins = originsOf(before, now);
    const byOrigin = new Map(entered.map(row => [row.$row, row]));
    const continued = origins.flatMap((origin, index) => {
        // The reader has removed it.
        if (origin !== undefined && !byOrigin.has(origin)) return [];
        const row = origin === undefined ? emptyValues() : rebased(byOrigin.get(origin), before[origin], now[index]);
        return [Object.assign(row, { $row: index })];
    });
    // What was typed into a row that is gone stays, as a row of its own.
    const typed = row => only(row, namesIn(row).filter(name => name !== '$row'));
    const isAdded = row => typeof row.$row !== 'number';
    const isOrphan = row => !origins.includes(row.$row) && namesIn(typed(row)).length > 0;
    return [...continued, ...entered.filter(row => isAdded(row) || isOrphan(row)).map(typed)];
}

const isSame = (one, other) => serialized(one) === serialized(other);
const rowsIn = list => Array.isArray(list) && list.every(row => isObject(row) && !('documentId' in row)) && list;
const orderOf = list => rowsIn(list) && serialized(list.map(row => row.$row ?? null));

/** The entries of two tabs since the draft that both began from. Where both have changed a field, `mine` counts. */
export function merged(saved, mine, theirs) {
    if (isSame(mine, saved)) return theirs;
    if (isObject(mine) && isObject(theirs)) {
        const mergedMember = name => merged(...[saved, mine, theirs].map(one => member(one, name)));
        return objectOf(namesIn(mine, theirs), mergedMember);
    }
    if (!orderOf(mine) || orderOf(mine) !== orderOf(theirs)) return mine;
    const savedRows = orderOf(saved) === orderOf(mine) ? saved : [];
    return mine.map((row, index) => merged(savedRows[index], row, theirs[index]));
}

/** The same for whole drafts, whose `$console` says what their values are based on, and has a plain editor's rows. */
export function mergedDrafts(...drafts) {
    const [saved, mine, theirs] = drafts.map(({ $console: own = {}, ...values }) => ({
        ...own,
        values,
        edited: Object.fromEntries(own.edited ?? []),
        added: Object.fromEntries((own.added ?? []).map(row => [row.key, row])),
    }));
    const part = name => merged(saved[name], mine[name], theirs[name]);
    const isMine = name => ['values', 'edited'].some(one => !isSame(member(mine[one], name), member(saved[one], name)));
    const bases = [mine.base, theirs.base];
    const $console = {
        edited: Object.entries(part('edited')),
        added: Object.values(part('added')),
        uploaded: [...new Set([mine, theirs].flatMap(one => one.uploaded ?? []))],
        base: objectOf(namesIn(...bases), name => member(bases[isMine(name) ? 0 : 1], name)),
        outdated: mine.outdated ?? theirs.outdated,
    };
    return { ...part('values'), $console };
}
