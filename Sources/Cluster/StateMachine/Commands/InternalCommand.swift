package import Identifiers
package import Records

/// What a leader wants done by itself, mostly because its time has come, or what one group tells another. Like a
/// client's command it is one declaration: its number, its fields, what is at fault should it end the process, and what
/// it does.
package protocol InternalCommandKind: Hashable, Sendable, BinaryCodable {
    /// Given once and never again: some travel between nodes of different versions.
    static var number: UInt16 { get }
    /// Whether other groups, and nodes that do not lead, may send it.
    static var mayBeSent: Bool { get }
    /// Who still knows of it after it was not carried out.
    static var source: InternalCommandSource { get }

    /// Names what it is about, should executing it end the process.
    var mark: ExecutionMark { get }
    /// Whether a rejection only says that what it is about may not go on now; else it is a fault of ours.
    var mayBeRejected: Bool { get }
    /// Whether it brings what group 0 has decided: a group that is behind with that executes nothing else.
    var isFromClusterGroup: Bool { get }
    /// What is not looked for again, after this could not be carried out, until something that was put aside may go on.
    var suspended: InternalCommand? { get }

    /// Whose budget pays for it, where that is known before it is executed; nil for nobody's.
    func payer(in state: any GroupState) throws -> Payer?
    /// What is done in place of it while its payer rests.
    func putOff(until time: GroupTime) -> InternalCommand?

    /// What is done in its place after a rejection that is final; nil where it may be carried out later.
    func refused(because reason: String) -> InternalCommand?

    /// - Throws: `Rejection` if it may not be carried out now; everything is undone then.
    func execute(in transaction: Transaction) throws
}

/// Who still knows of an internal command that was not carried out.
package enum InternalCommandSource: Hashable, Sendable {
    /// It follows from the state, where it is found again.
    case state
    /// A leader decided it, and the next one does so by itself.
    case leader
    /// It was said once, and is kept until it is carried out.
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

/// An internal command of any kind, with its number before it. `Catalogue` reads it.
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
