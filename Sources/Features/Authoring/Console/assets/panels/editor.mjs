// The first steps on a server without processes.

import { command } from '../api.mjs';
import { h } from '../element.mjs';
import { deployText } from '../resources.mjs';
import { mayOnInstances } from '../rights.mjs';
import { linkTo } from '../route.mjs';
import { currentTenant } from '../tenants.mjs';
import { t } from '../text.mjs';

/** @typedef {import('../console.mjs').Console} Console */

const exampleName = 'example-order';

/** It needs no runner or worker, and touches nothing outside the server. */
const example = `name: ${exampleName}
title: Example order
description: Prices an order. Run it again with other inputs, or edit it.
inputs:
  quantity: {type: number, default: 12}
  price: {type: number, default: 25}
steps:
  - id: net
    title: Add up the order
    set: =quantity * price
  - id: discount
    title: Give a discount
    if: net > 200
    set: =net * 0.1
  - id: total
    title: Compute the total
    set: =net - get or else(discount, 0)
outputs:
  total: =total
`;

/** @param {Console} console */
async function runExample(console) {
    const tenantId = currentTenant();
    await deployText(`${exampleName}.bundle.yaml`, example, tenantId);
    const run = await command('POST', '/v2/process-instances', { processDefinitionId: exampleName, tenantId });
    console.go(linkTo('run', run.processInstanceKey));
}

/** @type {(tag: string, name: string, icon: string, props: object) => object} */
const tile = (tag, name, icon, props) =>
    h(
        tag,
        { class: 'card editor-tile first-step', ...props },
        h('svg', { viewBox: '0 0 32 32', 'aria-hidden': 'true' }, h('path', { d: icon })),
        h('strong', null, t(`first.${name}`)),
        h('span', null, t(`first.${name}-about`)),
    );

/** @type {(processes: {totalItems: number}, console: Console) => object} */
function view({ totalItems }, console) {
    if (totalItems > 0) return {};
    const run = { type: 'button', disabled: console.isBusy, onclick: () => console.act(() => runExample(console)) };
    return {
        isEmpty: true,
        steps: h(
            'div',
            { class: 'editor-tiles', key: 'first' },
            mayOnInstances(console, 'CREATE', exampleName) && tile('button', 'example', 'M10 6l16 10-16 10z', run),
            tile('a', 'model', 'M3 4h12v9H3zM15 8h7V15M22 15l7 7-7 7-7-7z', { href: linkTo('editor', 'new-model') }),
            tile('a', 'bundle', 'M5 8h2m5 0h15M5 16h2m5 0h11M5 24h2m5 0h15', { href: linkTo('editor') }),
        ),
    };
}

export default {
    load: (/** @type {import('../api.mjs').Reader} */ reader) => reader.count('/v2/process-definitions/search', {}),
    view,
};
