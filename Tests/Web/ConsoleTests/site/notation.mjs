// A model with every element and marker of the notation, laid out as a table.

const definitions = [
    'message',
    'timer',
    'signal',
    'error',
    'escalation',
    'compensate',
    'conditional',
    'link',
    'terminate',
    'cancel',
];
const event = (type, content = '', attributes = '') => ({ type, content, attributes, width: 36, height: 36 });
const defined = definition => `<${definition}EventDefinition />`;
const several = defined('message') + defined('timer');
const activity = (type, content = '', attributes = '', more = {}) => ({
    type,
    content,
    attributes,
    width: 100,
    height: 80,
    ...more,
});
const tasks = [
    'task',
    'userTask',
    'serviceTask',
    'scriptTask',
    'sendTask',
    'receiveTask',
    'manualTask',
    'businessRuleTask',
];
const several3 = isSequential => `<multiInstanceLoopCharacteristics isSequential="${isSequential}" />`;

/** Rows of elements, each with what stands in its tag. */
export const rows = [
    ['startEvent', 'intermediateCatchEvent', 'intermediateThrowEvent', 'endEvent'].map(type => event(type)),
    definitions.map(definition => event('startEvent', defined(definition))),
    definitions.map(definition => event('startEvent', defined(definition), 'isInterrupting="false"')),
    definitions.map(definition => event('intermediateCatchEvent', defined(definition))),
    definitions.map(definition => event('boundaryEvent', defined(definition), 'cancelActivity="false"')),
    definitions.map(definition => event('intermediateThrowEvent', defined(definition))),
    definitions.map(definition => event('endEvent', defined(definition))),
    [
        event('startEvent', several),
        event('startEvent', several, 'parallelMultiple="true"'),
        event('intermediateThrowEvent', several),
        ...['exclusive', 'parallel', 'inclusive', 'complex', 'eventBased'].map(kind => ({
            type: `${kind}Gateway`,
            content: '',
            attributes: '',
            width: 50,
            height: 50,
        })),
        { type: 'eventBasedGateway', content: '', attributes: 'instantiate="true"', width: 50, height: 50 },
    ],
    tasks.map(type => activity(type)),
    [
        activity('task', '<standardLoopCharacteristics />'),
        activity('task', several3(false)),
        activity('task', several3(true)),
        activity('task', '', 'isForCompensation="true"'),
        activity('receiveTask', '', 'instantiate="true"'),
        activity('callActivity', several3(false)),
        activity('subProcess', '', '', { isExpanded: false }),
        activity('adHocSubProcess', '<standardLoopCharacteristics />', '', { isExpanded: false }),
    ],
    [
        activity('transaction', '', '', { isExpanded: true }),
        activity('adHocSubProcess', '', '', { isExpanded: true }),
        activity('subProcess', '', 'triggeredByEvent="true"', { isExpanded: true }),
        activity('subProcess', '', 'triggeredByEvent="true"', { isExpanded: false }),
        activity('dataObjectReference', '', 'isCollection="true"', { width: 36, height: 50 }),
        activity('dataStoreReference', '', '', { width: 50, height: 50 }),
        activity('dataInput', '', '', { width: 36, height: 50 }),
        activity('dataOutput', '', '', { width: 36, height: 50 }),
        activity('textAnnotation', '<text>A note on two lines</text>', '', { width: 100, height: 40 }),
    ],
];

const namespaces = [
    'xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"',
    'xmlns:di="http://www.omg.org/spec/BPMN/20100524/DI"',
    'xmlns:dc="http://www.omg.org/spec/DD/20100524/DC"',
].join(' ');

/** The model as BPMN; with `isDrawn: false` without its diagram. */
export function notation({ isDrawn = true } = {}) {
    const elements = [];
    const shapes = [];
    for (const [row, items] of rows.entries()) {
        for (const [column, item] of items.entries()) {
            const id = `${item.type}_${row}_${column}`;
            elements.push(
                `<${item.type} id="${id}" name="${item.type}" ${item.attributes}>${item.content}</${item.type}>`,
            );
            const y = row * 100 + Math.max(0, row - 8) * 10;
            const bounds = `x="${column * 130 + 65 - item.width / 2}" y="${y}"`;
            const expanded = item.isExpanded === undefined ? '' : `isExpanded="${item.isExpanded}"`;
            shapes.push(
                `<di:BPMNShape bpmnElement="${id}" ${expanded}>` +
                    `<dc:Bounds ${bounds} width="${item.width}" height="${item.height}" /></di:BPMNShape>`,
            );
        }
    }
    const plane = `<di:BPMNDiagram><di:BPMNPlane bpmnElement="all">${shapes.join('')}</di:BPMNPlane></di:BPMNDiagram>`;
    return `<?xml version="1.0"?><definitions ${namespaces}><process id="all">${elements.join('')}</process>${
        isDrawn ? plane : ''
    }</definitions>`;
}
