package import Records

/// What a client is told about a command that was carried out and committed.
package enum Answer: Sendable {
    /// Nothing to say but that it is done.
    case done
    /// Something new.
    case made(key: Key, tenantID: String)
    /// Refused: nothing changed.
    case rejected(Rejection)
    /// What the module of the command has to say.
    case content(any AnswerKind)

    /// The content, if it is of this kind.
    package func `as`<Kind: AnswerKind>(_ kind: Kind.Type) -> Kind? {
        if case .content(let content) = self { content as? Kind } else { nil }
    }
}

/// What commands of a module answer beyond `Answer`'s own words.
package protocol AnswerKind: Hashable, Sendable, BinaryCodable {
    /// Given once and never again: answers travel between nodes of different versions. 0, 4 and 6 are those of
    /// `Answer`.
    static var number: UInt16 { get }
    /// What is kept of it for repetitions of the request; nil for one that made nothing.
    var receipt: Receipt? { get }
    /// Takes back what it hands out, should nobody receive it.
    var takingBack: [InternalCommand] { get }
}

extension AnswerKind {
    package var takingBack: [InternalCommand] { [] }
}

extension Answer {
    static let doneNumber: UInt16 = 0
    static let madeNumber: UInt16 = 4
    static let rejectedNumber: UInt16 = 6

    /// What is kept of an answer; nil for one that made nothing.
    package var receipt: Receipt? {
        switch self {
        case .done: .done
        case .made(let key, _): .made(key)
        case .rejected: nil
        case .content(let content): content.receipt
        }
    }

    /// Takes back what it hands out, should nobody receive it.
    package var takingBack: [InternalCommand] {
        if case .content(let content) = self { content.takingBack } else { [] }
    }

    /// With its number before it. `Catalogue` reads it.
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .done: writer.write(kind: Answer.doneNumber)
        case .made(let key, let tenantID):
            writer.write(kind: Answer.madeNumber)
            writer.write(key)
            writer.write(tenantID)
        case .rejected(let rejection):
            writer.write(kind: Answer.rejectedNumber)
            rejection.write(to: &writer)
        case .content(let content):
            writer.writeVersioned {
                $0.write(kind: type(of: content).number)
                content.write(to: &$0)
            }
        }
    }
}

extension Answer: Hashable {
    package static func == (left: Answer, right: Answer) -> Bool {
        switch (left, right) {
        case (.done, .done): true
        case (.made(let key, let tenantID), .made(let otherKey, let otherTenantID)):
            key == otherKey && tenantID == otherTenantID
        case (.rejected(let rejection), .rejected(let other)): rejection == other
        case (.content(let content), .content(let other)): AnyHashable(content) == AnyHashable(other)
        default: false
        }
    }

    package func hash(into hasher: inout Hasher) {
        switch self {
        case .done: hasher.combine(Answer.doneNumber)
        case .made(let key, _): hasher.combine(key)
        case .rejected(let rejection): hasher.combine(rejection)
        case .content(let content): content.hash(into: &hasher)
        }
    }
}
