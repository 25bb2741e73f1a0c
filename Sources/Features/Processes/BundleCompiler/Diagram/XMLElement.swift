import Basics

/// An element of the model that is being written.
package struct XMLElement {
    var name: String
    var attributes: [(name: String, value: String)]
    var children: [XMLElement]
    var text: String?

    /// Attributes without a value are left out.
    package init(
        _ name: String,
        _ attributes: KeyValuePairs<String, String?> = [:],
        _ children: [XMLElement] = [],
        text: String? = nil
    ) {
        self.name = name
        self.attributes = attributes.compactMap { pair in pair.value.map { (pair.key, $0) } }
        self.children = children
        self.text = text
    }

    package func write(to output: inout [UInt8], depth: Int = 0) {
        let indent = repeatElement(UInt8(ascii: " "), count: depth * 2)
        output += indent
        output += "<\(self.name)".utf8
        for (name, value) in self.attributes {
            output += " \(name)=\"".utf8
            Self.escape(value, inAttribute: true, to: &output)
            output.append(UInt8(ascii: "\""))
        }
        if let text = self.text {
            output.append(UInt8(ascii: ">"))
            Self.escape(text, inAttribute: false, to: &output)
        } else if self.children.isEmpty {
            output += " />\n".utf8
            return
        } else {
            output += ">\n".utf8
            for child in self.children { child.write(to: &output, depth: depth + 1) }
            output += indent
        }
        output += "</\(self.name)>\n".utf8
    }

    /// The bytes that `write` was given as the text of an element.
    static func unescaped(_ text: ArraySlice<UInt8>) -> [UInt8] {
        var (rest, output) = (text, [UInt8]())
        while let byte = rest.first {
            let entity = byte == UInt8(ascii: "&") ? Self.textEntities.first { rest.starts(with: $0.text.utf8) } : nil
            output.append(entity?.byte ?? byte)
            rest = rest.dropFirst(entity?.text.utf8.count ?? 1)
        }
        return output
    }

    private static let textEntities: [(byte: UInt8, text: String)] = (0..<128).compactMap { byte in
        XMLText.entity(for: byte, inAttribute: false).map { (byte, $0) }
    }

    private static func escape(_ text: String, inAttribute: Bool, to output: inout [UInt8]) {
        for byte in text.utf8 {
            if let entity = XMLText.entity(for: byte, inAttribute: inAttribute) {
                output += entity.utf8
            } else {
                output.append(byte)
            }
        }
    }
}
