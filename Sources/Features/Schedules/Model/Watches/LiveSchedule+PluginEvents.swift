import Basics
import JSON
import StateMachine

extension LiveSchedule {
    /// A queued run with its event as today's settings read it, which may differ from those at its arrival.
    ///
    /// - Returns: nil if the trigger's filter leaves it out.
    /// - Throws: a rejection if the event cannot be read, which makes it a dead letter.
    func readAgain(_ queued: RunRecord) throws -> RunRecord? {
        guard queued.cause == .plugin, let trigger = try definition.trigger as? PluginTrigger,
            trigger.filter != nil || queued.variables.firstRange(of: #""bodyBase64":"#.utf8) != nil
                || queued.variables.firstRange(of: #""bodyPath":"#.utf8) != nil,
            let variables = try? JSONParser.parse(queued.variables, limits: JSONLimits(depth: JSONLimits.deepest)),
            let given = variables.objectValue?[Triggers.variable]?.objectValue
        else { return queued }
        let event = try trigger.messages?.readable(given) ?? given
        guard try trigger.filter?.holds(for: event, at: queued.scheduledAt, in: transaction) ?? true else { return nil }
        var run = queued
        run.variables = JSONValue(members: [Triggers.variable: .object(event)]).serialized()
        return run
    }
}
