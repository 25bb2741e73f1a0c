import Basics
import Records

/// The name under which a process takes each message once (`docs/internals/engine.md`). It is the id of the process,
/// or after a rename the name of its predecessor. An instance that was migrated between processes has the names of
/// all of them, one a line.
package enum Recipient {
    package static func parts(of name: String) -> [String] {
        guard isJoint(name) else { return [name] }
        return name.utf8.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The name of an instance that counts for both. Its parts are sorted, so that such instances share a queue.
    package static func joining(_ first: String, _ second: String) -> String {
        let known = parts(of: first)
        let all = known + parts(of: second).filter { part in !known.contains { $0.hasSameBytes(as: part) } }
        return all.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }.joined(separator: "\n")
    }

    fileprivate static func isJoint(_ name: String) -> Bool { name.utf8.contains(UInt8(ascii: "\n")) }
}

extension String {
    /// Whether a message that one of two recipients has taken is used up for the other.
    package func sharesMessages(with other: String) -> Bool {
        if hasSameBytes(as: other) { return true }
        guard Recipient.isJoint(self) || Recipient.isJoint(other) else { return false }
        let others = Recipient.parts(of: other)
        return Recipient.parts(of: self).contains { part in others.contains { $0.hasSameBytes(as: part) } }
    }
}

extension DefinitionRecord {
    package var recipient: String { inheritedRecipient ?? processID }
}

extension ProcessInstanceRecord {
    /// - Parameter definition: its own.
    package func recipient(in definition: DefinitionRecord) -> String { jointRecipient ?? definition.recipient }
}

extension SubscriptionRecord {
    package var recipient: String {
        get { otherRecipient ?? processID }
        set { otherRecipient = newValue.hasSameBytes(as: processID) ? nil : newValue }
    }
}
