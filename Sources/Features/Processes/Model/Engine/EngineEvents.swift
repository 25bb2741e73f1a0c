/// The engine's kinds of events. A new one is a declaration in the file of its family, and a line in the list there.
///
/// An element's whole life is ACTIVATING, ACTIVATED, COMPLETING, COMPLETED (or TERMINATING, TERMINATED). States that
/// are passed through within one command are not written one by one: `ElementEntered` carries the state that was
/// reached.
///
/// Ranges of numbers: 1 to 99 definitions and instances, 100 to 149 jobs and user tasks, 150 to 199 timers, messages
/// and signals, 200 to 249 the engine itself, with what every machine has, 300 to 329 conditions and complex gateways,
/// 330 to 359 loops and compensation, 360 to 399 changes of running instances, 420 to 439 operations on many instances,
/// 460 to 469 what searches alone look for, 470 to 499 what groups do for each other.
/// 760 to 769: regions and aborts.
/// 870 to 879: permissions, lease tokens, rewinds and migrations by rule.
/// 540 to 559: parallel events, linked resources, runtime instructions, options of suspensions, business ids.
/// 560 to 569: settings of the cluster. 580 to 599: the order of messages between groups.
/// 700 to 719: decisions. 720 to 729: data types.
package enum EngineEvents {
    package static let all: [any EventKind.Type] =
        definitions + instances + elements + variables + incidents + jobs + userTasks + timers + messages + signals
        + eventParts + runtimeInstructions + regions + undo
        + work + transfers + conditions + gateways + loops + compensations + migrations + suspensions
        + stateChanges
        + batches + instanceDeletions + deliveries + layouts + settings + slots + decisions + expressions
        + messageOrder + polls
}
