/// Checks definitions as far as that is possible without a cluster.
package enum DefinitionCheck {
    /// - Throws: a rejection for an invalid name or definition.
    package static func schedule(_ definition: [UInt8], named name: String) throws {
        try ScheduleName.check(name)
        _ = try ScheduleDefinition(definition)
    }

    /// - Returns: the definition as it is stored, with the holidays of its `ics`.
    package static func calendar(_ definition: [UInt8], named name: String) throws -> [UInt8] {
        try ScheduleName.check(name)
        let stored = try ICalendar.importing(definition)
        _ = try WorkCalendar(stored)
        return stored
    }
}
