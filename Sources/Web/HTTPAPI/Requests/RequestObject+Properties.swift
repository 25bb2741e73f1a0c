import StateMachine

/// Properties that several requests have, with their documented limits.
extension RequestObject {
    private static let tenantIDLengthLimit = 31
    private static let tagCountLimit = 10
    private static let tagLengthLimit = 100

    /// `^(<default>|[\w.\-]{1,31})$`; the default tenant if absent.
    package func tenantID(_ name: String = "tenantId") throws(Problem) -> String {
        guard let text = try self.string(name) else { return defaultTenantID }
        return try Self.checkedTenantID(text)
    }

    package static func checkedTenantID(_ text: String) throws(Problem) -> String {
        if text == defaultTenantID { return text }
        let isValid = text.utf8.allSatisfy { Self.isWord($0) || $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: "-") }
        guard isValid, (1...Self.tenantIDLengthLimit).contains(text.utf8.count) else {
            throw .invalid(
                "\(Problem.quoted(text)) is not a tenant id. Use '\(defaultTenantID)', or 1 to "
                    + "\(Self.tenantIDLengthLimit) letters, digits, '_', '.' or '-'"
            )
        }
        return text
    }

    /// At most 10 tags of `^[A-Za-z][A-Za-z0-9_\-:.]{0,99}$`.
    package func tags(_ name: String = "tags") throws(Problem) -> [String] {
        guard let tags = try self.strings(name) else { return [] }
        guard tags.count <= Self.tagCountLimit else {
            throw .invalid("'\(name)' must have at most \(Self.tagCountLimit) elements, not \(tags.count)")
        }
        for tag in tags { try Self.checkTag(tag) }
        return tags
    }

    static func checkTag(_ tag: String) throws(Problem) {
        let first = tag.utf8.first ?? 0
        let isValid =
            Self.isLetter(first) && tag.utf8.count <= Self.tagLengthLimit
            && tag.utf8.allSatisfy { Self.isWord($0) || "-:.".utf8.contains($0) }
        guard isValid else {
            throw .invalid(
                "\(Problem.quoted(tag)) is not a tag. Use a letter, then up to \(Self.tagLengthLimit - 1) letters, "
                    + "digits, '_', '-', ':' or '.'"
            )
        }
    }

    /// Refuses a property that is documented but has no effect here, rather than ignoring what the client relies on.
    package func refuse(_ name: String) throws(Problem) {
        guard self.has(name) else { return }
        throw .invalid("The property '\(name)' is not supported by this version of Thalweg")
    }

    /// One of the given words, which the request may write in any case; nil if absent.
    package func word(_ name: String, of words: [String]) throws(Problem) -> String? {
        guard let text = try self.string(name) else { return nil }
        guard let word = words.word(matching: text) else {
            let list = words.map { "'\($0)'" }.joined(separator: ", ")
            throw .invalid("'\(name)' must be one of \(list), not \(Problem.quoted(text))")
        }
        return word
    }

    private static func isLetter(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20)
    }

    private static func isWord(_ byte: UInt8) -> Bool {
        Self.isLetter(byte) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) || byte == UInt8(ascii: "_")
    }
}

extension [String] {
    /// The value of an enumeration that a request means. Clients write it in any case.
    package func word(matching text: String) -> String? {
        if self.contains(text) { return text }
        let lowercased = text.lowercased()
        return self.first { $0.lowercased() == lowercased }
    }
}
