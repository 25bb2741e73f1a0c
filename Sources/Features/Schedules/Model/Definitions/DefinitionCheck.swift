package import StateMachine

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

    /// The row of a schedule that exists elsewhere, for a state in which changes are tried out. It is never due.
    package static func standIn(_ definition: [UInt8], at address: ScheduleAddress, key: Key) -> ScheduleRecord {
        var row = ScheduleRecord(key: key, name: address.name, tenantID: address.tenantID, definition: definition)
        row.source = (try? ScheduleDefinition(definition))?.trigger?.source
        return row
    }
}
