import JSON
import JobKit

/// The actions of a sync that copy no rows.
struct Inspection {
    private let definition: Definition
    private let sessions: Sessions

    init(_ definition: Definition) throws {
        let target = try definition.databases.target.open()
        let source = try definition.isOneDatabase ? target : definition.databases.source.open()
        (self.definition, sessions) = (definition, Sessions(source: source, target: target))
    }

    private var quarantine: Quarantine { Quarantine(definition) }

    private func storedState() throws -> SyncState? {
        try sessions.target.describe(SyncState.table) == nil ? nil : SyncState.read(definition.name, sessions.target)
    }

    func status() throws -> JSONValue {
        let state = try storedState()
        let entries = try state == nil ? [] : quarantine.entries(in: sessions.target)
        var pending: Int?
        for capture in state?.captures ?? [] {
            let log = try capture.log(of: definition, in: sessions)
            pending = try (pending ?? 0) + log.count(in: sessions[capture.side])
        }
        return JSONValue(members: [
            "name": .string(definition.name), "mode": .string(definition.mode.rawValue),
            "lastRun": state?.lastRun.map { .string(Clock.text($0)) } ?? .null,
            "lastResult": state?.lastTally.map { .object($0.json) } ?? .null,
            "pending": pending.map { .count($0) } ?? .null, "quarantined": .count(entries.count),
            "quarantine": Quarantine.list(entries),
        ])
    }

    /// What a comparison of all rows would write.
    func verify() throws -> JSONValue {
        let tables = try TablePair.all(of: definition, in: sessions)
        try SchemaDrift.check(tables, stored: nil, definition)
        for table in tables { try table.checkKeys(in: sessions.source) }
        let hasLinks = try sessions.target.describe(Links.table) != nil
        var total = Outcome()
        var respelled: [String: Set<Key>] = [:]
        for pass in Pass.comparing(tables, definition) where pass.stage != .completing && pass.stage != .unlinking {
            let links = Links(definition, exist: hasLinks)
            let outcome = try pass.survey(definition, sessions, links: links, sparing: respelled[pass.table.id] ?? [])
            respelled[pass.table.id, default: []].formUnion(outcome.respelled)
            total.add(outcome)
        }
        var result = total.tally.json
        result.set("name", .string(definition.name))
        result.set("different", .count(total.differenceCount))
        result.set("differences", .array(total.differences))
        return .object(result)
    }

    func remove() throws -> JSONValue {
        let captures = try Set((storedState()?.captures ?? []) + Capture.all(of: definition))
        for capture in captures { try capture.log(of: definition, in: sessions).remove(in: sessions[capture.side]) }
        // The target goes first: state without its counterpart in the source would look like a restored source.
        let tables = try [Links.table, Quarantine.table, SyncState.table].filter {
            try sessions.target.describe($0) != nil
        }
        try sessions.target.transaction {
            for table in tables {
                try sessions.target.execute("delete from \(table) where name = \(.text(definition.name))")
            }
        }
        if try sessions.source.describe(SourceState.table) != nil {
            try sessions.source.execute("delete from \(SourceState.table) where name = \(.text(definition.owner))")
        }
        return JSONValue(members: ["name": .string(definition.name), "removed": .bool(true)])
    }
}
