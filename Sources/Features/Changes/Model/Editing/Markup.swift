/// A node of an XML file that is written back as it was read, with its prefixes, comments and unknown extensions.
///
/// It reads only files that the BPMN parser has accepted, and so checks nothing but its own bounds.
final class Markup {
    /// With its prefix. Empty for text, comments and the like, and for the file itself.
    var name: String
    /// Values are escaped, and in their quotes.
    private var attributes: [(name: String, value: [UInt8])] = []
    private var raw: [UInt8] = []
    private(set) var nodes: [Markup] = []
    private(set) weak var parent: Markup?

    init(_ name: String, _ attributes: KeyValuePairs<String, String?> = [:], _ children: [Markup] = []) {
        self.name = name
        for (name, value) in attributes { self[name] = value }
        for child in children { append(child) }
    }

    private convenience init(raw: some Sequence<UInt8>) {
        self.init("")
        self.raw = Array(raw)
    }

    convenience init(_ name: String, text: String) {
        self.init(name)
        self.text = text
    }

    var localName: Substring { name.firstIndex(of: ":").map { name[name.index(after: $0)...] } ?? name[...] }
    /// With its colon.
    var prefix: String { name.firstIndex(of: ":").map { String(name[...$0]) } ?? "" }
    var children: [Markup] { nodes.filter { !$0.name.isEmpty } }
    var descendants: [Markup] { children.flatMap { [$0] + $0.descendants } }

    func children(_ localName: Substring) -> [Markup] { nodes.filter { $0.localName == localName } }

    subscript(attribute: String) -> String? {
        get { attributes.first { $0.name == attribute }.map { Self.unescaped($0.value.dropFirst().dropLast()) } }
        set {
            guard let newValue else { return attributes.removeAll { $0.name == attribute } }
            let value = [UInt8(ascii: "\"")] + Self.escaped(newValue) + [UInt8(ascii: "\"")]
            if let place = attributes.firstIndex(where: { $0.name == attribute }) {
                attributes[place].value = value
            } else {
                attributes.append((attribute, value))
            }
        }
    }

    /// Without white space, as suits an id.
    var text: String {
        get { Self.unescaped(nodes.flatMap(\.raw)[...]).filter { !$0.isWhitespace } }
        set { nodes = [Markup(raw: Self.escaped(newValue))] }
    }

    /// Whether its text names an id. Some modellers write that with a prefix, as in `tns:flow`.
    func refers(to id: String) -> Bool { text == id || text.hasSuffix(":" + id) }

    /// The prefix, with its colon, that stands for a namespace here.
    func prefix(of namespace: String) -> String? {
        let found = attributes.first { $0.name.hasPrefix("xmlns:") && self[$0.name] == namespace }
        return found.map { "\($0.name.dropFirst(6)):" } ?? parent?.prefix(of: namespace)
    }

    // MARK: Changing

    func append(_ node: Markup) { insert(node, at: nodes.count) }

    func insert(_ node: Markup, at place: Int) {
        node.parent = self
        nodes.insert(node, at: place)
    }

    /// Adds a sibling after this node, indented like it.
    func add(sibling: Markup) {
        guard let parent, let place = parent.nodes.firstIndex(where: { $0 === self }) else { return }
        parent.insert(sibling, at: place + 1)
        if place > 0, parent.nodes[place - 1].isSpace {
            parent.insert(Markup(raw: parent.nodes[place - 1].raw), at: place + 1)
        }
    }

    func remove() {
        guard let parent, let place = parent.nodes.firstIndex(where: { $0 === self }) else { return }
        parent.nodes.remove(at: place)
        if place > 0, parent.nodes[place - 1].isSpace { parent.nodes.remove(at: place - 1) }
        self.parent = nil
    }

    private var isSpace: Bool { name.isEmpty && raw.allSatisfy { $0 <= 0x20 } }

    // MARK: Reading and writing

    /// A node that contains the whole file.
    static func file(_ content: [UInt8]) -> Markup {
        let file = Markup("")
        var open = [file]
        var rest = narrowed(content)[...]
        func take(through end: String) -> ArraySlice<UInt8> {
            var index = rest.startIndex
            while index < rest.endIndex, !rest[index...].starts(with: end.utf8) { index += 1 }
            let taken = rest[..<min(index + end.utf8.count, rest.endIndex)]
            rest = rest[taken.endIndex...]
            return taken
        }
        let pairs = [("<!--", "-->"), ("<![CDATA[", "]]>"), ("<?", "?>")]
        while let current = open.last, !rest.isEmpty {
            if rest.first != UInt8(ascii: "<") {
                current.append(Markup(raw: rest.take { $0 != UInt8(ascii: "<") }))
            } else if let pair = pairs.first(where: { rest.starts(with: $0.0.utf8) }) {
                current.append(Markup(raw: take(through: pair.1)))
            } else if rest.starts(with: "</".utf8) {
                _ = take(through: ">")
                open.removeLast()
            } else {
                let (element, isOpen) = startTag(&rest)
                current.append(element)
                if isOpen { open.append(element) }
            }
        }
        return file
    }

    private static func startTag(_ rest: inout ArraySlice<UInt8>) -> (Markup, isOpen: Bool) {
        func word() -> String {
            _ = rest.take { $0 <= 0x20 }
            return String(decoding: rest.take { $0 > 0x20 && !"/>=".utf8.contains($0) }, as: UTF8.self)
        }
        rest = rest.dropFirst()
        let element = Markup(word())
        while case let name = word(), !name.isEmpty {
            _ = rest.take { !"\"'".utf8.contains($0) }
            guard let quote = rest.popFirst() else { break }
            let value = Array(rest.take { $0 != quote })
            element.attributes.append((name, [quote] + value + [quote]))
            rest = rest.dropFirst()
        }
        let isOpen = rest.first == UInt8(ascii: ">")
        rest = rest.dropFirst(isOpen ? 1 : 2)
        return (element, isOpen)
    }

    /// UTF-16 becomes UTF-8, which the parser recognises whatever the file declares.
    private static func narrowed(_ bytes: [UInt8]) -> [UInt8] {
        let isLittle = bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0x3C, 0])
        guard isLittle || bytes.starts(with: [0xFE, 0xFF]) || bytes.starts(with: [0, 0x3C]) else { return bytes }
        let units = stride(from: 1, to: bytes.count, by: 2).map { place -> UInt16 in
            let (first, second) = (UInt16(bytes[place - 1]), UInt16(bytes[place]))
            return isLittle ? second << 8 | first : first << 8 | second
        }
        return Array(String(decoding: units, as: UTF16.self).utf8)
    }

    var bytes: [UInt8] {
        var output: [UInt8] = []
        write(to: &output)
        return output
    }

    private func write(to output: inout [UInt8]) {
        output += raw
        if !name.isEmpty {
            output += "<\(name)".utf8
            for attribute in attributes { output += Array(" \(attribute.name)=".utf8) + attribute.value }
            output += (nodes.isEmpty ? " />" : ">").utf8
        }
        for node in nodes { node.write(to: &output) }
        if !name.isEmpty, !nodes.isEmpty { output += "</\(name)>".utf8 }
    }

    /// Only ASCII is written, which means the same in every encoding that a model may have.
    private static func escaped(_ text: String) -> [UInt8] {
        text.unicodeScalars.flatMap { scalar -> [UInt8] in
            let isPlain = (0x20..<0x7F).contains(scalar.value) && !"<>&\"".unicodeScalars.contains(scalar)
            return isPlain ? [UInt8(scalar.value)] : Array("&#\(scalar.value);".utf8)
        }
    }

    /// Resolves numeric references. Named ones cannot occur in what is compared: ids, numbers and namespaces.
    private static func unescaped(_ bytes: ArraySlice<UInt8>) -> String {
        var (rest, output) = (bytes, [UInt8]())
        while !rest.isEmpty {
            guard rest.starts(with: "&#".utf8) else {
                output.append(rest.removeFirst())
                continue
            }
            let digits = String(decoding: rest.take { $0 != UInt8(ascii: ";") }.dropFirst(2), as: UTF8.self)
            let number = digits.hasPrefix("x") ? UInt32(digits.dropFirst(), radix: 16) : UInt32(digits)
            if let scalar = number.flatMap({ Unicode.Scalar($0) }) { output += String(scalar).utf8 }
            rest = rest.dropFirst()
        }
        // What is no UTF-8 is in a single-byte encoding, most likely Latin-1.
        return String(validating: output, as: UTF8.self)
            ?? String(String.UnicodeScalarView(output.map { Unicode.Scalar($0) }))
    }
}

extension ArraySlice<UInt8> {
    fileprivate mutating func take(while isWanted: (UInt8) -> Bool) -> ArraySlice<UInt8> {
        let taken = prefix(while: isWanted)
        self = dropFirst(taken.count)
        return taken
    }
}
