// The types of what the pages for administration load and describe. Responses have more properties than these.

/**
 * @template Data what the page has loaded
 * @typedef {Omit<import('./console.mjs').Console, 'data' | 'local' | 'route' | 'about'> & {data: Data,
 *     local: Record<string, any>, route: import('./route.mjs').Route, about: About}} Page
 */

/**
 * @typedef {{nodeId: number, clusterId: string, name: ?string, version: string, addresses: string[],
 *     caller: {username: ?string}}} About
 * @typedef {{name: string, isShown?: (values: Values) => boolean, isValid?: (text: string) => boolean,
 *     [more: string]: unknown}} Field
 * @typedef {Record<string, any>} Values
 * @typedef {{title: string, confirm?: string, kind?: string, text?: string, typed?: string, done?: string,
 *     fields?: Field[], send: (values: Values) => Promise<any>, then?: (result: any) => unknown}} Form
 */

/**
 * @template Item
 * @typedef {{title: string, kind?: string, cell: (item: Item) => unknown}} Column
 */

/**
 * @typedef {{nodeId: number, state: string, roundTripMicroseconds: number}} Peer
 * @typedef {{nodeId: number, address: string, site?: string, role: string, state: string, version?: string,
 *     isUp: boolean, isConnected: boolean, health: string, healthReason?: string, leads: number[], votesIn?: number[],
 *     groups: {group: number, role: string}[], lag: {entries: number}[], clockOffsetMilliseconds: ?number,
 *     isStandby?: boolean, sees: Peer[]}} Member
 * @typedef {{name: string, nodes: Member[], standing: 'standby' | 'vital' | 'spare'}} Site
 * @typedef {{state: 'up' | 'down' | 'unknown', microseconds?: number}} Link
 * @typedef {{startedAt: string, certificatesExpireAt: ?string, diskAvailableBytes: number, diskTotalBytes: number,
 *     memoryResidentBytes: number, memoryLimitBytes: number}} Figures
 * @typedef {{nodeId: number, groups: {group: number, leader: ?number}[], verdict?: string,
 *     findings?: {subject: string, text: string}[], hold?: {reason: string}, notReadyReason?: string}} Status
 * @typedef {{members: Member[], status: Status, history?: History}} Cluster
 */

/**
 * @typedef {(number | null)[]} Series
 * @typedef {{nodeId: number, host: ?string, version: ?string, lastContactAt: ?string, figures?: Figures,
 *     commandsPerSecond: Series, lag: Series, memoryResidentBytes: Series, diskAvailableBytes: Series}} NodeHistory
 * @typedef {{startsAt: string, endsAt: string, intervalSeconds: number, commandsPerSecond: Series,
 *     responseMilliseconds: Series, openIncidents: Series, nodes: NodeHistory[]}} History
 */

/**
 * @typedef {{id: string, kind: string, source: string, severity: string, summary: string, present: boolean}} Alarm
 * @typedef {{items: Alarm[], channels: string[], noQuorum: boolean}} Alarms
 * @typedef {{name: string, type?: string, site?: string, host?: string, from?: string, to?: string[], tls?: boolean,
 *     user?: string, caFile?: string, minimumSeverity?: string, match?: string[], isHere?: boolean,
 *     problem?: string}} Channel
 */

/**
 * @typedef {{name: string, description: string, form: string, isFlag: boolean, isRepeatable: boolean, default: ?string,
 *     value: ?string, values: string[], sites: {site: string, value: string, values: string[]}[],
 *     nodes: {nodeId: number, value: ?string, source: string, needsRestart: boolean}[]}} Setting
 * @typedef {{items: Setting[], alarmChannels: Channel[],
 *     nodes: {nodeId: number, site: ?string, isReachable: boolean, problem: ?string}[]}} Settings
 * @typedef {{name: string, values: string[], shown?: string}} Edit without values it unsets; `shown` hides them
 */

export {};
