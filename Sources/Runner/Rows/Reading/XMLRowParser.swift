import CExpat
import JSON
import JobKit

/// Reads the elements of one name as rows, with expat. Prefixes of names are left out.
///
/// Once expat has found the end of a DOCTYPE, parsing starts again behind it. So nothing that it declares has any
/// effect, and a reference to one of its entities is an error.
final class XMLRowParser: DocumentParser {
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

    private let parser: XML_Parser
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
    private var failure: JobFailure?
    private var fed = 0
    /// Where the last thing outside of a row began. Expat holds all of an unfinished tag, so this bounds those too.
    private var mark = 0
    /// The text so far, as long as a DOCTYPE may still end in it.
    private var prolog: [UInt8]? = []
    private var doctypeEnd: Int?

    init(_ format: RowFormat, _ fields: XMLFields) throws {
        // The text is UTF-8 by now, whatever its declaration says.
        guard let parser = XML_ParserCreate("UTF-8") else { throw JobFailure("FILE", "there is not enough memory") }
        (self.parser, self.fields, element) = (parser, fields, Self.local(format.element))
        outline = format.allowsEmpty ? nil : XMLOutline(element: element)
        setHandlers()
    }

    deinit { XML_ParserFree(parser) }

    private func setHandlers() {
        XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
        XML_SetElementHandler(
            parser,
            { reader, name, attributes in XMLRowParser.of(reader)?.open(name, attributes) },
            { reader, _ in XMLRowParser.of(reader)?.close() }
        )
        XML_SetCharacterDataHandler(parser) { reader, characters, count in
            XMLRowParser.of(reader)?.add(UnsafeRawBufferPointer(start: characters, count: Int(count)))
        }
        XML_SetEndDoctypeDeclHandler(parser) { reader in XMLRowParser.of(reader)?.endDoctype() }
    }

    func read(_ piece: [UInt8], isLast: Bool) throws -> [JSONValue] {
        prolog?.append(contentsOf: piece)
        let status = piece.withUnsafeBytes {
            XML_Parse(parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32($0.count), isLast ? 1 : 0)
        }
        fed += piece.count
        if let failure { throw failure }
        if let end = exchange(&doctypeEnd, with: nil), let text = exchange(&prolog, with: nil) {
            XML_ParserReset(parser, "UTF-8")
            setHandlers()
            fed = 0
            // The line feeds stay, so that messages count lines as the file does.
            return try read(text[..<end].filter { $0 == .lineFeed } + text[end...], isLast: isLast)
        }
        guard status == XML_STATUS_OK else { throw syntaxFailure }
        guard fed - mark <= RowLimits.rowBytes + piece.count else { throw RowLimits.tooLarge }
        if isLast { try outline?.checkIsEmpty() }
        return exchange(&rows, with: [])
    }

    private var syntaxFailure: JobFailure {
        let (code, line) = (XML_GetErrorCode(parser), XML_GetCurrentLineNumber(parser))
        guard code != XML_ERROR_UNDEFINED_ENTITY else {
            return .badContent(
                "line \(line): An entity is undefined. Those of a DOCTYPE are not resolved; write the text itself"
            )
        }
        let reason = XML_ErrorString(code).map { String(cString: $0) } ?? "unknown"
        return .badContent("line \(line): Expected XML, but got: \(reason)")
    }

    private static func of(_ pointer: UnsafeMutableRawPointer?) -> XMLRowParser? {
        pointer.map { Unmanaged<XMLRowParser>.fromOpaque($0).takeUnretainedValue() }
    }

    private static func local(_ name: String) -> String { String(name.split(separator: ":").last ?? "") }

    private func fail(_ failure: JobFailure) {
        self.failure = failure
        XML_StopParser(parser, XML_Bool(0))
    }

    private func endDoctype() {
        guard prolog != nil else { return fail(.badContent("The file has more than one DOCTYPE. Remove the second")) }
        // The current event is the closing bracket.
        doctypeEnd = Int(XML_GetCurrentByteIndex(parser)) + 1
        XML_StopParser(parser, XML_Bool(0))
    }

    private func moveMark() { if path.isEmpty { mark = Int(XML_GetCurrentByteIndex(parser)) } }

    /// Without the declarations of namespaces.
    private func attributes(_ list: UnsafeMutablePointer<UnsafePointer<XML_Char>?>?) -> [(key: String, value: String)] {
        var (found, next) = ([(key: String, value: String)](), 0)
        // Expat ends the list of names and values with a null pointer.
        while let list, let key = list[next].map({ String(cString: $0) }), let text = list[next + 1] {
            let value = String(cString: text)
            if key != "xmlns", !key.hasPrefix("xmlns:") {
                found.append((key, value))
            } else if value == Self.instanceNamespace, nilNames.count < 1_000 {
                nilNames.insert("\(Self.local(key)):nil")
            }
            next += 2
        }
        return found
    }

    private func open(_ name: UnsafePointer<XML_Char>?, _ list: UnsafeMutablePointer<UnsafePointer<XML_Char>?>?) {
        moveMark()
        (depth, prolog) = (depth + 1, nil)
        guard depth <= Self.depthLimit else { return fail(.badContent("Expected at most \(Self.depthLimit) levels")) }
        var open = Open(name: Self.local(name.map { String(cString: $0) } ?? ""))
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

    private func close() {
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

    private func add(_ characters: UnsafeRawBufferPointer) {
        guard path.isEmpty else {
            path[path.count - 1].text += characters
            return
        }
        moveMark()
        if outline != nil, characters.contains(where: { $0 > .space }) { outline?.addText() }
    }
}
