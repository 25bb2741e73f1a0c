// The expressions that have failed in an instance, which went on with null.

import { h } from '../element.mjs';
import { card, moment, table } from '../parts.mjs';
import { t } from '../text.mjs';

/** An instance keeps no more. */
const limit = 20;

export const loadFailedExpressions = (reader, filter) =>
    reader.search('/thalweg/v1/failed-expressions/search', filter, { limit, sort: { field: 'failureKey' } });

const placeOf = ({ decisionDefinitionId: id, place }) =>
    [id && t('expression.decision', { id }), place].filter(Boolean).join(', ');

export const failedExpressions = ({ now }, { items }, model) =>
    items.length > 0 &&
    card(
        t('expression.title'),
        h('p', { class: 'message late' }, t('expression.text')),
        table({
            title: t('expression.title'),
            items,
            key: item => item.failureKey,
            columns: [
                {
                    title: t('expression.element'),
                    cell: item => model?.elements.get(item.elementId)?.name ?? item.elementId,
                },
                { title: t('expression.place'), cell: placeOf },
                {
                    title: t('expression.expression'),
                    cell: item => item.expression && h('code', null, item.expression),
                },
                { title: t('expression.reason'), cell: item => item.reason },
                { title: t('expression.time'), cell: item => moment(item.failureDate, now) },
            ],
        }),
    );
