import Encodings
import JSON
import JobKit

/// Writes values as XML elements. In an object, `_text` is the element's text, `@id` an attribute of the element, and
/// `net@currency` an attribute of its child `net`.
struct XMLWriter {
    /// Says why XML cannot hold a value.
    struct Refusal: Error {
        let text: String
    }

    private typealias Attribute = (name: String, value: JSONValue)

    let out: ByteStore

    static func checked(_ name: String) throws(Refusal) -> String {
        guard let first = name.first, first.isLetter || first == "_",
            name.allSatisfy({ $0.isLetter || $0.isASCII && ($0.isNumber || "_-.".contains($0)) })
        else { throw Refusal(text: "\(listed([name])) cannot be a name in XML") }
        return name
    }

    func write(_ value: JSONValue, named name: String) throws(Refusal) { try write(value, named: name, with: []) }

    private func write(_ value: JSONValue, named name: String, with given: [Attribute]) throws(Refusal) {
        if value.isNull, given.isEmpty { return }
        if let items = value.arrayValue {
            guard given.isEmpty else {
                throw Refusal(
                    text: "\(listed([name])) is a list. Give each item its attributes, as '@\(given[0].name)'"
                )
            }
            for item in items { try write(item, named: name) }
            return
        }
        var (children, attributes) = (JSONObject(), ["": given])
        for member in value.objectValue?.members ?? [] {
            guard let mark = member.key.firstIndex(of: "@") else {
                children.set(member.key, member.value)
                continue
            }
            let (owner, attribute) = (String(member.key[..<mark]), String(member.key[mark...].dropFirst()))
            if !member.value.isNull { attributes[owner, default: []].append((attribute, member.value)) }
            if !owner.isEmpty, children[owner] == nil { children.set(owner, .null) }
        }
        out.append("<\(try Self.checked(name))")
        try write(attributes[""] ?? [])
        out.append(">")
        if value.objectValue == nil { try writeText(value) }
        for child in children.members {
            if child.key == "_text" {
                try writeText(child.value)
            } else {
                try write(child.value, named: child.key, with: attributes[child.key] ?? [])
            }
        }
        out.append("</\(name)>")
    }

    private func write(_ attributes: [Attribute]) throws(Refusal) {
        var seen: Set<String> = []
        for (name, value) in attributes {
            // Only the prefix `xml` needs no declaration.
            _ = try Self.checked(String(name.trimmingPrefix("xml:")))
            guard seen.insert(name).inserted, value.arrayValue == nil, value.objectValue == nil else {
                throw Refusal(text: "The attribute \(listed([name])) must have one text, number or boolean")
            }
            out.append(" \(name)=\"")
            try writeText(value, isAttribute: true)
            out.append(.quote)
        }
    }

    private func writeText(_ value: JSONValue, isAttribute: Bool = false) throws(Refusal) {
        let bytes = value.isNull ? [] : value.contentBytes
        for (index, byte) in bytes.enumerated() {
            if let entity = XMLText.entity(for: byte, inAttribute: isAttribute) {
                out.append(entity)
                continue
            }
            switch Unicode.Scalar(byte) {
            case "\u{EF}" where bytes[index + 1] == 0xBF && bytes[index + 2] >= 0xBE:
                throw Refusal(text: "XML cannot hold the characters U+FFFE and U+FFFF")
            case "\t", "\n", " "...: out.append(byte)
            default: throw Refusal(text: "XML cannot hold the control character \(byte)")
            }
        }
    }
}
