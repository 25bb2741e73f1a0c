package import Records

/// An item that crashed the process twice, or hit an internal error, is kept from being executed again under a
/// *subject* that names it. Modules quarantine their own items (`ModuleRuntime.quarantine`); this is the generic part.
package enum Quarantine {
    private static let commandPrefix = "command:"

    /// The subject of exactly one command, by its hash.
    package static func subject(ofCommand hash: Int64) -> String { "\(commandPrefix)\(hash)" }

    /// Whether a subject is one command.
    package static func isCommand(_ subject: String) -> Bool { subject.hasPrefix(commandPrefix) }

    /// The subject of a housekeeping task.
    package static func subject(ofUpkeep mark: ExecutionMark) -> String { "upkeep:\(mark.id):\(mark.name)" }

    /// The subject of a mark that no module handles; nil if the mark names nothing.
    static func subject(of mark: ExecutionMark) -> String? {
        switch mark.kind {
        case .command: subject(ofCommand: mark.id)
        case .upkeep: subject(ofUpkeep: mark)
        default: nil
        }
    }
}

package struct Quarantined: InsertsRow {
    package static let number: UInt64 = 230
    package var row: QuarantineRecord
    package init(_ row: QuarantineRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(QuarantineRecord.self).put(row) }
    package var notice: MachineNotice? { .quarantined(row) }
}

package struct QuarantineLifted: EventKind, FieldCoded {
    package static let number: UInt64 = 231
    package static let blank = Self()

    package var subject = ""

    package init(subject: String = "") { self.subject = subject }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("subject", &subject)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(QuarantineRecord.self).remove(TextID(subject))
    }

    package var due: Due? { .now }
    package var notice: MachineNotice? { .lifted(subject: subject) }
}

/// Quarantines an item that no module handles.
struct PutAside: InternalCommandKind, FieldCoded {
    static let number: UInt16 = 102
    static let source = InternalCommandSource.leader
    static let blank = Self()

    var culprit = ExecutionMark.none
    var reason = ""

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("mark", &culprit)
        try visitor.field("reason", &reason)
    }

    /// As the last resort, it cannot be quarantined itself.
    var mark: ExecutionMark { .none }

    func execute(in transaction: Transaction) throws {
        guard let subject = Quarantine.subject(of: culprit), try transaction.state.quarantine(subject: subject) == nil
        else { return }
        let title = culprit.kind == .upkeep ? "the upkeep '\(culprit.name)' (\(culprit.id))" : "this \(culprit.name)"
        try transaction.emit(
            Quarantined(
                QuarantineRecord(subject: subject, title: title, reason: reason, at: transaction.now, mark: culprit)
            )
        )
    }
}
