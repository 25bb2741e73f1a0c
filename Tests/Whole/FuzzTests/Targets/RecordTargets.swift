import Basics
import RaftCore
import Records
import ReplicaCore
import StateMachine
import TestCatalogue

/// What replicas send each other and keep: batches of events, commands, answers.
extension FuzzTarget {
    static let recordTargets = [batch, marker, events, commands, answers, membership]

    private static let batch = FuzzTarget(
        name: "batch",
        what: "log entries with a batch of events",
        bytesLimit: 4_096,
        seeds: {
            let header = BatchEntry.Header(
                time: 1_800_000_000_000,
                keyCounter: 77,
                chain: .max
            )
            let events = sampleEvents
            return [[]] + events.map { BatchEntry.encode(header, eventBytes: $0) }
                + [BatchEntry.encode(header, eventBytes: Array(events.joined()))]
        },
        run: { input in
            var events: [Event] = []
            guard let header = try? BatchEntry.decode(input, by: .installed, event: { events.append($0) }) else {
                return nil
            }
            var writer = ByteWriter()
            for event in events { event.write(to: &writer) }
            let again = BatchEntry.encode(header, eventBytes: writer.bytes)
            var others: [Event] = []
            let other = try? BatchEntry.decode(again, by: .installed, event: { others.append($0) })
            guard other == header, others == events else { return "another batch after writing and reading it again" }
            return (try? BatchEntry.time(of: input)) == header.time ? nil : "two opinions about the group time"
        }
    )

    private static let marker = FuzzTarget(
        name: "marker",
        what: "log entries that say something of the state itself",
        bytesLimit: 64,
        seeds: {
            [MarkerEntry.check(digestVersion: 2), .void(LogIndex(1 << 40)), .choose(NodeID(3))].map { $0.encoded() }
        },
        run: { input in
            guard let marker = try? MarkerEntry(decoding: input) else { return nil }
            guard (try? MarkerEntry(decoding: marker.encoded())) == marker else { return "another marker" }
            return MarkerEntry.isMarker(input) ? nil : "a marker that is not known for one"
        }
    )

    private static let events = coding(eventForm, name: "event", what: "single events") { sampleEvents }

    private static let commands = coding(commandForm, name: "command", what: "commands, as forwarded and quarantined") {
        (0..<32).flatMap { samples(commandForm, kind: [$0]) }
    }

    private static let answers = coding(answerForm, name: "answer", what: "answers, as forwarded and remembered") {
        (0..<16).flatMap { samples(answerForm, kind: [$0]) }
    }

    private static let membership = FuzzTarget(
        name: "membership",
        what: "members and addresses in the state",
        bytesLimit: 2_048,
        seeds: {
            let nodes = (1...3).map { NodeID($0) }
            let addresses = nodes.map { Membership.Address(node: $0, text: "h\($0):1") }
            let configuration = ClusterConfiguration(voters: nodes, learners: [NodeID(9)], votersOutgoing: [nodes[0]])
            return [
                Membership().encoded(), Membership(configuration: configuration, addresses: addresses).encoded(),
            ]
        },
        run: { input in
            guard let members = try? Membership(decoding: input) else { return nil }
            let again = try? Membership(decoding: members.encoded())
            return again == members ? nil : "other members after writing and reading them again"
        }
    )

    /// How something that a module declares is read and written.
    private struct Form<Value: Equatable & Sendable>: Sendable {
        var read: @Sendable (inout ByteReader) throws -> Value
        var write: @Sendable (Value, inout ByteWriter) -> Void
    }

    private static let eventForm = Form<Event>(
        read: { try Catalogue.installed.event(from: &$0) },
        write: { $0.write(to: &$1) }
    )

    private static let commandForm = Form<Command>(
        read: { try Catalogue.installed.command(from: &$0) },
        write: { $0.write(to: &$1) }
    )

    private static let answerForm = Form<Answer>(
        read: { try Catalogue.installed.answer(from: &$0) },
        write: { $0.write(to: &$1) }
    )

    private static func coding<Value: Sendable>(
        _ form: Form<Value>,
        name: String,
        what: String,
        seeds: @escaping @Sendable () -> [[UInt8]]
    ) -> FuzzTarget {
        FuzzTarget(name: name, what: what, bytesLimit: 4_096, seeds: seeds) { input in
            var reader = ByteReader(input)
            guard let value = try? form.read(&reader) else { return nil }
            var writer = ByteWriter()
            form.write(value, &writer)
            var second = ByteReader(writer.bytes)
            guard let again = try? form.read(&second), again == value, second.isAtEnd else {
                return "another value after writing and reading it again"
            }
            return nil
        }
    }

    /// Events of every kind that this version knows, also of kinds added later.
    private static let sampleEvents: [[UInt8]] = (0..<2_000).flatMap { (kind: UInt64) in
        var writer = ByteWriter()
        writer.write(kind)
        return samples(eventForm, kind: writer.bytes)
    }

    /// The forms that a kind has when all that follows it is zeros (empty, false, absent) or ones (short, true, there).
    private static func samples<Value>(_ form: Form<Value>, kind: [UInt8]) -> [[UInt8]] {
        ([0, 1] as [UInt8]).compactMap { filler in
            var reader = ByteReader(kind + [UInt8](repeating: filler, count: 256))
            guard let value = try? form.read(&reader) else { return nil }
            var writer = ByteWriter()
            form.write(value, &writer)
            return writer.bytes
        }
    }
}
