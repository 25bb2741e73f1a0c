// Puts the nodes of a graph into columns from left to right, so that links run forward and cross little.

const sweeps = 6;
/** Room between two nodes of a column. */
const rowGap = 36;
/** What stands for a link where it passes a column. */
const passageHeight = 12;

/** Links that would close a circle, found by going through the graph once in depth. */
function backLinks(nodes, outgoing) {
    const state = new Map();
    const back = new Set();
    const starts = [...nodes].sort((a, b) => Number(a.hasIncoming) - Number(b.hasIncoming));
    for (const start of starts) {
        if (state.has(start)) continue;
        state.set(start, 'open');
        const path = [{ node: start, next: 0 }];
        while (path.length > 0) {
            const top = path[path.length - 1];
            const link = outgoing.get(top.node)[top.next];
            top.next += 1;
            if (!link) {
                state.set(top.node, 'done');
                path.pop();
            } else if (state.get(link.to) === 'open') {
                back.add(link);
            } else if (!state.has(link.to)) {
                state.set(link.to, 'open');
                path.push({ node: link.to, next: 0 });
            }
        }
    }
    return back;
}

/** The column of each node: one after the last of those before it. */
function rankNodes(nodes, forward, outgoing) {
    const waitsFor = new Map(nodes.map(node => [node, 0]));
    for (const link of forward) waitsFor.set(link.to, waitsFor.get(link.to) + 1);
    const ready = nodes.filter(node => waitsFor.get(node) === 0);
    for (const node of nodes) node.rank = 0;
    for (let index = 0; index < ready.length; index += 1) {
        for (const link of outgoing.get(ready[index])) {
            if (!forward.has(link)) continue;
            link.to.rank = Math.max(link.to.rank, ready[index].rank + 1);
            waitsFor.set(link.to, waitsFor.get(link.to) - 1);
            if (waitsFor.get(link.to) === 0) ready.push(link.to);
        }
    }
}

/** Columns of nodes and of passages; each item knows its neighbours on both sides. */
function columnsOf(nodes, forward) {
    const columns = [];
    const put = (item, rank) => {
        item.before = [];
        item.after = [];
        (columns[rank] ??= []).push(item);
        return item;
    };
    for (const node of nodes) put(node, node.rank);
    for (const link of forward) {
        let last = link.from;
        link.passages = [];
        for (let rank = link.from.rank + 1; rank <= link.to.rank; rank += 1) {
            const next = rank === link.to.rank ? link.to : put({ height: passageHeight, width: 0 }, rank);
            if (next !== link.to) link.passages.push(next);
            last.after.push({ item: next, offset: 0 });
            next.before.push({ item: last, offset: last === link.from ? (link.drop ?? 0) : 0 });
            last = next;
        }
    }
    return columns;
}

const mean = (neighbours, value, otherwise) =>
    neighbours.length === 0
        ? otherwise
        : neighbours.reduce((sum, neighbour) => sum + value(neighbour), 0) / neighbours.length;

function orderColumns(columns) {
    const number = column =>
        column.forEach((item, index) => {
            item.order = index;
        });
    columns.forEach(number);
    for (let sweep = 0; sweep < sweeps; sweep += 1) {
        const isForward = sweep % 2 === 0;
        for (const column of isForward ? columns : [...columns].reverse()) {
            for (const item of column) {
                const neighbours = isForward ? item.before : item.after;
                item.wish = mean(
                    neighbours,
                    ({ item: other, offset }) => other.order + (offset > 0 ? 0.5 : 0),
                    item.order,
                );
            }
            column.sort((a, b) => a.wish - b.wish || a.order - b.order);
            number(column);
        }
    }
}

/** Moves the items of a column as near to their wishes as their order and their heights allow. */
function settle(column) {
    const blocks = [];
    let shift = 0;
    for (const item of column) {
        // Without the room that those above it need, all may stand at the same place.
        const room = shift + item.height / 2;
        blocks.push({ items: [{ item, room }], sum: item.wish - room, count: 1 });
        shift += item.height + (item.width === 0 ? rowGap / 2 : rowGap);
        while (blocks.length > 1) {
            const [upper, lower] = blocks.slice(-2);
            if (upper.sum / upper.count <= lower.sum / lower.count) break;
            blocks.splice(-2, 2, {
                items: [...upper.items, ...lower.items],
                sum: upper.sum + lower.sum,
                count: upper.count + lower.count,
            });
        }
    }
    for (const block of blocks) {
        for (const { item, room } of block.items) item.middle = block.sum / block.count + room;
    }
}

function placeRows(columns) {
    for (const column of columns) {
        for (const item of column)
            item.wish = mean(item.before, ({ item: other, offset }) => other.middle + offset, 0);
        settle(column);
    }
    for (let sweep = 0; sweep < 2; sweep += 1) {
        for (const column of [...columns].reverse()) {
            for (const item of column) item.wish = mean(item.after, ({ item: other }) => other.middle, item.middle);
            settle(column);
        }
        for (const column of columns) {
            for (const item of column) {
                item.wish = mean(item.before, ({ item: other, offset }) => other.middle + offset, item.middle);
            }
            settle(column);
        }
    }
    straighten(columns);
}

/** Takes out steps so small that they look like mistakes. */
function straighten(columns) {
    for (const item of columns.flat()) {
        const [only, ...others] = item.before;
        if (!only || others.length > 0 || only.offset > 0) continue;
        if (Math.abs(only.item.middle - item.middle) < rowGap / 3) item.middle = only.item.middle;
    }
}

/**
 * Gives every node a `rank` (its column) and a `middle` (its height), and every link that runs forward over several
 * columns its `passages`.
 * @param {{width: number, height: number}[]} nodes
 * @param {{from: object, to: object, drop?: number}[]} links `drop`: how much deeper than its node a link begins
 * @returns {{columns: object[][], back: Set<object>}}
 */
export function layered(nodes, links) {
    const outgoing = new Map(nodes.map(node => [node, []]));
    for (const link of links) {
        outgoing.get(link.from).push(link);
        if (link.from !== link.to) link.to.hasIncoming = true;
    }
    const back = backLinks(nodes, outgoing);
    const forward = new Set(links.filter(link => !back.has(link)));
    rankNodes(nodes, forward, outgoing);
    const columns = columnsOf(nodes, forward);
    orderColumns(columns);
    placeRows(columns);
    return { columns, back };
}
