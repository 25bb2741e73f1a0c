package import Records

/// The modules of a server, and what they declare, by number. What is stored or sent by number is read here.
package final class Catalogue: Sendable {
    package let modules: [Module]
    package let records: [any Record.Type]
    package let views: [View]
    package let metrics: [EventMetric]
    /// Up to which level all kinds of events are known.
    package let featureLevel: FeatureLevel
    /// By their numbers, with nil for numbers that mean nothing.
    private let events: [(any EventKind.Type)?]
    private let commands: [(any CommandKind.Type)?]
    private let internalCommands: [(any InternalCommandKind.Type)?]
    private let answers: [(any AnswerKind.Type)?]

    /// - Precondition: numbers are given once, and those of events lie in the ranges of their modules.
    package init(_ modules: [Module]) {
        let modules = [.common] + modules
        self.modules = modules
        records = modules.flatMap(\.records)
        views = modules.flatMap(\.views)
        metrics = modules.flatMap(\.metrics)
        featureLevel = modules.flatMap(\.events).map { $0.since }.max() ?? .first
        for module in modules {
            for kind in module.events {
                precondition(
                    module.eventNumbers.contains(kind.number),
                    "Expected events of '\(module.name)' in \(module.eventNumbers), but got \(kind) as \(kind.number)"
                )
            }
        }
        events = Catalogue.table(modules.flatMap(\.events)) { Int($0.number) }
        commands = Catalogue.table(modules.flatMap(\.commands)) { Int($0.number) }
        internalCommands = Catalogue.table(modules.flatMap(\.internalCommands)) { Int($0.number) }
        answers = Catalogue.table(modules.flatMap(\.answers)) { Int($0.number) }
    }

    private static func table<Kind>(_ kinds: [Kind], number: (Kind) -> Int) -> [Kind?] {
        var table: [Kind?] = Array(repeating: nil, count: 1 + (kinds.map(number).max() ?? 0))
        for kind in kinds {
            let place = number(kind)
            precondition(table[place] == nil, "Expected one thing with the number \(place), but got another: \(kind)")
            table[place] = kind
        }
        return table
    }

    // MARK: Reading

    /// - Throws: `UnknownEventKind`, or `DecodingFailure` for bytes that are no event.
    package func event(from reader: inout ByteReader) throws -> Event {
        let kind = try eventKind(from: &reader)
        return Event(try kind.init(from: &reader))
    }

    /// Reads an event and applies it. It stays on the stack, where an `Event` would put most kinds on the heap.
    ///
    /// - Throws: like `event(from:)`, and what the storage throws.
    package func applyEvent(
        from reader: inout ByteReader,
        to state: any GroupState,
        noting summary: inout EventSummary
    ) throws {
        let kind = try eventKind(from: &reader)
        try kind.readAndApply(from: &reader, to: state, noting: &summary)
    }

    private func eventKind(from reader: inout ByteReader) throws -> any EventKind.Type {
        let number = try reader.unsigned()
        guard let place = Int(exactly: number), events.indices.contains(place), let kind = events[place] else {
            throw UnknownEventKind(kind: number)
        }
        return kind
    }

    package func command(from reader: inout ByteReader) throws -> Command {
        let number = try reader.byte()
        guard commands.indices.contains(Int(number)), let kind = commands[Int(number)] else {
            throw Catalogue.unknown("command", number)
        }
        let requester = try Requester(from: &reader)
        let start = reader.position
        let content = try kind.init(from: &reader)
        return Command(content, by: requester, encoded: reader.consumed(since: start))
    }

    package func answer(from reader: inout ByteReader) throws -> Answer {
        let number = try reader.byte()
        switch number {
        case Answer.doneNumber: return .done
        case Answer.madeNumber: return .made(key: try reader.key(), tenantID: try reader.string())
        case Answer.rejectedNumber: return .rejected(try Rejection(from: &reader))
        default: break
        }
        guard answers.indices.contains(Int(number)), let kind = answers[Int(number)] else {
            throw Catalogue.unknown("answer", number)
        }
        return .content(try kind.init(from: &reader))
    }

    /// What another node or group sends.
    package func internalCommand(from reader: inout ByteReader) throws -> InternalCommand {
        let number = try reader.byte()
        guard internalCommands.indices.contains(Int(number)), let kind = internalCommands[Int(number)], kind.mayBeSent
        else { throw Catalogue.unknown("command between groups", number) }
        return InternalCommand(try kind.init(from: &reader))
    }

    private static func unknown(_ what: String, _ number: UInt8) -> DecodingFailure {
        DecodingFailure("Expected a \(what) of this version, but got one of kind \(number): a newer version sent it")
    }
}

extension EventKind {
    fileprivate static func readAndApply(
        from reader: inout ByteReader,
        to state: any GroupState,
        noting summary: inout EventSummary
    ) throws {
        let event = try Self(from: &reader)
        try event.apply(to: state)
        summary.note(event)
    }
}
