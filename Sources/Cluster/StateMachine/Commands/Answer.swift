package import Records

/// The result of a command that was executed and committed.
package enum Answer: Sendable {
    /// Success, without further content.
    case done
    /// Something was created.
    case made(key: Key, tenantID: String)
    /// Rejected: nothing changed.
    case rejected(Rejection)
    /// A result declared by the command's module.
    case content(any AnswerKind)

    /// The content, if it is of this kind.
    package func `as`<Kind: AnswerKind>(_ kind: Kind.Type) -> Kind? {
        if case .content(let content) = self { content as? Kind } else { nil }
    }
}

/// A module's own kind of result, beyond the cases of `Answer`.
package protocol AnswerKind: Hashable, Sendable, BinaryCodable {
    /// Never reused, because answers travel between nodes of different versions. 0, 4 and 6 belong to `Answer`.
    static var number: UInt16 { get }
    /// What is stored for retries of the request; nil if it created nothing.
    var receipt: Receipt? { get }
    /// The commands that release what it hands out, if nobody receives it. Each has the key of its target as its mark.
    var takingBack: [InternalCommand] { get }
}

extension AnswerKind {
    package var takingBack: [InternalCommand] { [] }
}

extension Answer {
    static let doneNumber: UInt16 = 0
    static let madeNumber: UInt16 = 4
    static let rejectedNumber: UInt16 = 6

    /// What is stored for retries; nil if the command created nothing.
    package var receipt: Receipt? {
        switch self {
        case .done: .done
        case .made(let key, _): .made(key)
        case .rejected: nil
        case .content(let content): content.receipt
        }
    }

    /// The commands that release what it hands out, if nobody receives it.
    package var takingBack: [InternalCommand] {
        if case .content(let content) = self { content.takingBack } else { [] }
    }

    /// Writes the answer, prefixed by its number. `Catalogue` reads it.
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
