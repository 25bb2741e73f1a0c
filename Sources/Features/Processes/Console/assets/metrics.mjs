// What a node's metrics say, and how they have moved while a page was open.

/** Reads the text format of Prometheus; returns a function from a name to its samples. */
export function parseMetrics(text) {
    const byName = new Map();
    for (const [, name, labelText, value] of text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
        if (!byName.has(name)) byName.set(name, []);
        byName.get(name).push({ labelText, value: Number(value) });
    }
    const unescaped = value => value.replace(/\\(.)/g, (_, sign) => (sign === 'n' ? '\n' : sign));
    const labels = (labelText = '') =>
        [...labelText.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, name, value]) => [name, unescaped(value)]);
    return name =>
        (byName.get(name) ?? []).map(({ labelText, value }) => ({ ...Object.fromEntries(labels(labelText)), value }));
}

/** Those that wait on purpose, or only read, would say nothing of how fast commands are. */
const isCommand = ({ method, route }) =>
    method !== 'GET' && route?.startsWith('/v2/') && !/search$|activation$|statistics/.test(route);

/**
 * The counters at one moment.
 * @param {object} nodes what all nodes say of themselves
 */
export function sampleOf(metrics, nodes, time) {
    const buckets = new Map();
    for (const { le, value } of metrics('thalweg_http_request_duration_seconds_bucket').filter(isCommand)) {
        const bound = le === '+Inf' ? Infinity : Number(le) * 1_000;
        buckets.set(bound, (buckets.get(bound) ?? 0) + value);
    }
    const replicas = nodes.items.flatMap(({ nodeId, groups }) => groups.map(one => [`${nodeId} ${one.group}`, one]));
    return { time, buckets, replicas: new Map(replicas) };
}

/**
 * What happened between two samples: commands a second in all groups, and within how many milliseconds the node
 * answered 95 of 100. A counter that went back belongs to a node that has started again.
 */
export function movement(before, after) {
    let commands = 0;
    for (const [name, replica] of after.replicas) {
        const earlier = before.replicas.get(name);
        if (replica.leader && earlier) commands += Math.max(0, replica.commands - earlier.commands);
    }
    const counts = [...after.buckets].map(([bound, count]) => [bound, count - (before.buckets.get(bound) ?? 0)]);
    const all = counts.at(-1)?.[1] ?? 0;
    const bound = all > 0 ? counts.find(([, count]) => count >= 0.95 * all)[0] : undefined;
    const latency = bound === Infinity ? counts.at(-2)?.[0] : bound;
    return { rate: (commands * 1_000) / Math.max(1, after.time - before.time), latency };
}
