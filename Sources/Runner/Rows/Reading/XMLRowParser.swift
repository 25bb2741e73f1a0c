import JSON
import JobKit
import XMLReading

/// Reads the elements of one name as rows, with expat. Prefixes of names are left out.
///
/// Once expat has found the end of a DOCTYPE, parsing starts again after it. So nothing that it declares has any
/// effect, and a reference to one of its entities is an error.
final class XMLRowParser: DocumentParser, XMLEventHandler {
    private struct DoctypeEnd: Error { let offset: Int }

    private struct Open {
        let name: String
        /// In the order of their first appearance.
        var names: [String] = []
        var values: [String: [JSONValue]] = [:]
        var text: [UInt8] = []
        var hasChildren = false
        /// Whether it has `xsi:nil="true"`.
        var isNil = false

        mutating func add(_ name: String, _ value: JSONValue) {
            if values[name] == nil { names.append(name) }
            values[name, default: []].append(value)
        }

        var members: [(name: String, value: JSONValue)] {
            names.map { name in (name, values[name].map { $0.count == 1 ? $0[0] : .array($0) } ?? .null) }
        }

        var hasText: Bool { text.contains { $0 > .space } }
        var content: JSONValue { isNil && !hasText ? .null : .decoded(text) }

        var value: JSONValue {
            guard !names.isEmpty else { return content }
            var object = JSONObject()
            for (name, value) in members { object.set(name, value) }
            if hasText { object.set("_text", content) }
            return .object(object)
        }
    }

    private static let depthLimit = 64
    private static let instanceNamespace = "http://www.w3.org/2001/XMLSchema-instance"

    /// The text is UTF-8 by now, whatever its declaration says.
    private var parser = XMLEventParser(encoding: "UTF-8")
    private let element: String
    private let fields: XMLFields
    /// Nil once there is a row, or if a file may lack rows.
    private var outline: XMLOutline?
    /// The names that `xsi:nil` has in this file.
    private var nilNames: Set<String> = ["xsi:nil"]
    /// The row that is being read, and what is open within it.
    private var path: [Open] = []
    private var depth = 0
    private var rows: [JSONValue] = []
    private var fed = 0
    /// Where the last thing outside of a row began. Expat holds all of an unfinished tag, so this bounds those too.
    private var mark = 0
    /// The text so far, as long as a DOCTYPE may still end in it.
    private var prolog: [UInt8]? = []

    init(_ format: RowFormat, _ fields: XMLFields) {
        (self.fields, element) = (fields, Self.local(format.element))
        outline = format.allowsEmpty ? nil : XMLOutline(element: element)
    }

    func read(_ piece: [UInt8], isLast: Bool) throws -> [JSONValue] {
        prolog?.append(contentsOf: piece)
        do {
            try parser.parse(piece[...], isLast: isLast, for: self)
        } catch let end as DoctypeEnd {
            let text = exchange(&prolog, with: nil) ?? []
            (parser, fed) = (XMLEventParser(encoding: "UTF-8"), 0)
            // The line feeds stay, so that messages count lines as the file does.
            return try read(text[..<end.offset].filter { $0 == .lineFeed } + text[end.offset...], isLast: isLast)
        } catch let error as XMLEventParser.SyntaxError {
            let entity = "An entity is undefined. Those of a DOCTYPE are not resolved; write the text itself"
            let reason = error.isUndefinedEntity ? entity : "The XML is not well-formed: \(error.reason)"
            throw JobFailure.badContent("line \(parser.line): \(reason)")
        }
        fed += piece.count
        guard fed - mark <= RowLimits.rowBytes + piece.count else { throw RowLimits.tooLarge }
        if isLast { try outline?.checkIsEmpty() }
        return exchange(&rows, with: [])
    }

    private static func local(_ name: String) -> String { String(name.split(separator: ":").last ?? "") }

    func doctype(isAtEnd: Bool) throws {
        guard isAtEnd else { return }
        guard prolog != nil else {
            throw JobFailure.badContent("The file has more than one DOCTYPE. Remove the second")
        }
        // The current event is the closing bracket.
        throw DoctypeEnd(offset: parser.offset + 1)
    }

    private func moveMark() { if path.isEmpty { mark = parser.offset } }

    /// Without the declarations of namespaces.
    private func attributes(_ list: XMLEventParser.Attributes) -> [(name: String, value: String)] {
        list.filter { name, value in
            guard name == "xmlns" || name.hasPrefix("xmlns:") else { return true }
            if value == Self.instanceNamespace, nilNames.count < 1_000 { nilNames.insert("\(Self.local(name)):nil") }
            return false
        }
    }

    func open(_ name: UnsafePointer<CChar>, _ list: XMLEventParser.Attributes) throws {
        moveMark()
        (depth, prolog) = (depth + 1, nil)
        guard depth <= Self.depthLimit else {
            throw JobFailure.badContent("The XML is nested more than \(Self.depthLimit) levels deep")
        }
        var open = Open(name: Self.local(String(cString: name)))
        let attributes = attributes(list)
        guard !path.isEmpty || open.name == element else {
            outline?.open(open.name, hasAttributes: !attributes.isEmpty)
            return
        }
        outline = nil
        for (key, value) in attributes {
            if nilNames.contains(key) {
                open.isNil = value == "true" || value == "1"
            } else {
                open.add(Self.local(key), .string(value))
            }
        }
        if !path.isEmpty { path[path.count - 1].hasChildren = true }
        path.append(open)
    }

    func close(_ name: UnsafePointer<CChar>) {
        depth -= 1
        defer { moveMark() }
        guard let closed = path.popLast() else {
            outline?.close()
            return
        }
        guard !path.isEmpty else { return rows.append(closed.value) }
        let isLeaf = path.count == 1 && !closed.hasChildren && !closed.names.isEmpty
        let fitted = isLeaf ? fields.members(of: closed.name, attributes: closed.members, text: closed.content) : nil
        for (name, value) in fitted ?? [(closed.name, closed.value)] { path[path.count - 1].add(name, value) }
    }

    func add(text characters: UnsafeRawBufferPointer) {
        guard path.isEmpty else {
            path[path.count - 1].text += characters
            return
        }
        moveMark()
        if outline != nil, characters.contains(where: { $0 > .space }) { outline?.addText() }
    }
}
