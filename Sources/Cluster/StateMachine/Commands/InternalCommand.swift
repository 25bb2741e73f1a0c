package import Basics
package import Records

/// A command that a leader issues itself, mostly because something is due, or that one group sends to another. Like a
/// client's command it is one declaration: its number, fields, crash mark and effect.
package protocol InternalCommandKind: Hashable, Sendable, BinaryCodable {
    /// Never reused, because some travel between nodes of different versions.
    static var number: UInt16 { get }
    /// Whether other groups, and nodes that do not lead, may send it.
    static var mayBeSent: Bool { get }
    /// How it is recovered if it was not executed.
    static var source: InternalCommandSource { get }

    /// Names its target, in case executing it crashes the process.
    var mark: ExecutionMark { get }
    /// Whether a rejection only means that its target may not proceed now. Otherwise it is an internal error.
    var mayBeRejected: Bool { get }
    /// Whether it carries a decision of group 0. A group that is behind with those executes nothing else.
    var isFromClusterGroup: Bool { get }
    /// The command to suspend if this one cannot be executed, until a quarantine is lifted.
    var suspended: InternalCommand? { get }

    /// Whose budget pays for it, where that is known before it is executed; nil for nobody's.
    func payer(in state: any GroupState) throws -> Payer?
    /// The command that postpones it while its payer is throttled.
    func putOff(until time: GroupTime) -> InternalCommand?

    /// The command to run after a final rejection; nil if it may be retried later.
    func refused(because reason: String) -> InternalCommand?

    /// - Throws: `Rejection` if it may not be executed now; everything is rolled back then.
    func execute(in transaction: Transaction) throws
}

/// How an internal command that was not executed is recovered.
package enum InternalCommandSource: Hashable, Sendable {
    /// It follows from the state, where it is found again.
    case state
    /// A leader decided it, and the next leader decides anew.
    case leader
    /// It was sent once, and is kept until it is executed.
    case message
}

extension InternalCommandKind {
    package static var mayBeSent: Bool { false }
    package static var source: InternalCommandSource { .message }
    package var mayBeRejected: Bool { false }
    package var isFromClusterGroup: Bool { false }
    package var suspended: InternalCommand? { Self.source == .state ? InternalCommand(self) : nil }
    package func payer(in state: any GroupState) throws -> Payer? { nil }
    package func putOff(until time: GroupTime) -> InternalCommand? { nil }
    package func refused(because reason: String) -> InternalCommand? { nil }
}

/// An internal command of any kind. It is encoded with its number first; `Catalogue` reads it.
package struct InternalCommand: Sendable {
    package let content: any InternalCommandKind

    package init(_ content: any InternalCommandKind) { self.content = content }

    package var number: UInt16 { type(of: content).number }
    package var mayBeSent: Bool { type(of: content).mayBeSent }
    package var source: InternalCommandSource { type(of: content).source }

    /// The command, if it is of this kind.
    package func `as`<Kind: InternalCommandKind>(_ kind: Kind.Type) -> Kind? {
        number == Kind.number ? content as? Kind : nil
    }

    package func write(to writer: inout ByteWriter) {
        writer.writeVersioned {
            $0.write(kind: number)
            content.write(to: &$0)
        }
    }
}

extension InternalCommand: Hashable {
    package static func == (left: InternalCommand, right: InternalCommand) -> Bool {
        left.number == right.number && AnyHashable(left.content) == AnyHashable(right.content)
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(number)
        content.hash(into: &hasher)
    }
}

extension InternalCommand: CustomStringConvertible {
    package var description: String { "\(content)" }
}
