/// The header fields of an HTTP message, in order. Names keep their spelling, and are looked up in any case.
package struct HeaderList: Sendable, RandomAccessCollection, ExpressibleByDictionaryLiteral {
    package typealias Field = (name: String, value: String)

    private var fields: [Field]

    package init(_ fields: [(String, String)] = []) { self.fields = fields }

    package init(dictionaryLiteral fields: (String, String)...) { self.fields = fields }

    package var startIndex: Int { 0 }
    package var endIndex: Int { self.fields.count }
    package subscript(position: Int) -> Field { self.fields[position] }

    /// The value of each field with this name.
    package subscript(name: String) -> [String] {
        var values: [String] = []
        for field in self.fields where Self.isSame(field.name, name) { values.append(field.value) }
        return values
    }

    /// The members of a comma-separated list, which may be spread over several fields (RFC 9110, section 5.6.1).
    package func members(of name: String) -> [Substring] {
        self[name].flatMap { $0.utf8.split(separator: UInt8(ascii: ",")) }.compactMap { member in
            var text = member.drop(while: HeaderSyntax.isBlank)
            while let last = text.last, HeaderSyntax.isBlank(last) { text = text.dropLast() }
            return text.isEmpty ? nil : Substring(text)
        }
    }

    package func first(name: String) -> String? {
        for field in self.fields where Self.isSame(field.name, name) { return field.value }
        return nil
    }

    package func contains(name: String) -> Bool { self.first(name: name) != nil }

    package mutating func reserveCapacity(_ count: Int) { self.fields.reserveCapacity(count) }

    package mutating func add(name: String, value: String) { self.fields.append((name, value)) }

    package mutating func add(contentsOf other: HeaderList) { self.fields += other.fields }

    package mutating func add(contentsOf fields: [(String, String)]) { self.add(contentsOf: HeaderList(fields)) }

    package mutating func remove(name: String) { self.fields.removeAll { Self.isSame($0.name, name) } }

    /// Replaces all fields with this name by one.
    package mutating func set(name: String, value: String) {
        self.remove(name: name)
        self.add(name: name, value: value)
    }

    /// Compares two names, ignoring the case of ASCII letters.
    package static func isSame(_ one: String, _ other: String) -> Bool {
        guard one.utf8.count == other.utf8.count else { return false }
        return one.utf8.elementsEqual(other.utf8) { HeaderSyntax.lowercased($0) == HeaderSyntax.lowercased($1) }
    }
}

/// The classes of bytes in HTTP's grammar (RFC 9110, sections 5.5 and 5.6).
package enum HeaderSyntax {
    /// Whether a method or a field's name may contain the byte.
    package static func isToken(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "a"..."z", "A"..."Z", "0"..."9": true
        case "-", "!", "#", "$", "%", "&", "'", "*", "+", ".", "^", "_", "`", "|", "~": true
        default: false
        }
    }

    /// Whether a field's value may contain the byte.
    package static func isValue(_ byte: UInt8) -> Bool { byte >= 0x20 && byte != 0x7F || byte == 0x09 }

    package static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }

    package static func lowercased(_ byte: UInt8) -> UInt8 { byte &- UInt8(ascii: "A") < 26 ? byte | 0x20 : byte }
}
