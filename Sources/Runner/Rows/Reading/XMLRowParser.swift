import CExpat
import JSON
import JobKit

/// Reads the elements of one name as rows, with expat; never a DTD. Prefixes of names are left out.
final class XMLRowParser: DocumentParser {
    private struct Open {
        let name: String
        /// In the order of their first appearance.
        var names: [String] = []
        var values: [String: [JSONValue]] = [:]
        var text: [UInt8] = []

        mutating func add(_ name: String, _ value: JSONValue) {
            if values[name] == nil { names.append(name) }
            values[name, default: []].append(value)
        }

        var value: JSONValue {
            guard !names.isEmpty else { return .decoded(text) }
            var object = JSONObject()
            for name in names {
                let all = values[name] ?? []
                object.set(name, all.count == 1 ? all[0] : .array(all))
            }
            if text.contains(where: { $0 > 32 }) { object.set("_text", .decoded(text)) }
            return .object(object)
        }
    }

    private static let depthLimit = 64

    private let parser: XML_Parser
    private let element: String
    /// The row that is being read, and what is open within it.
    private var path: [Open] = []
    private var depth = 0
    private var rows: [JSONValue] = []
    private var failure: JobFailure?
    private var fed = 0
    /// Where the last thing outside of a row began. Expat holds all of an unfinished tag, so this bounds those too.
    private var mark = 0

    init(element: String) throws {
        // The text is UTF-8 by now, whatever its declaration says.
        guard let parser = XML_ParserCreate("UTF-8") else { throw JobFailure("FILE", "there is not enough memory") }
        (self.parser, self.element) = (parser, Self.local(element))
        XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
        XML_SetElementHandler(
            parser,
            { reader, name, attributes in XMLRowParser.of(reader)?.open(name, attributes) },
            { reader, _ in XMLRowParser.of(reader)?.close() }
        )
        XML_SetCharacterDataHandler(parser) { reader, characters, count in
            XMLRowParser.of(reader)?.add(UnsafeRawBufferPointer(start: characters, count: Int(count)))
        }
        XML_SetStartDoctypeDeclHandler(parser) { reader, _, _, _, _ in
            XMLRowParser.of(reader)?.fail(.badContent("Expected XML without a DOCTYPE"))
        }
    }

    deinit { XML_ParserFree(parser) }

    func read(_ piece: [UInt8], isLast: Bool) throws -> [JSONValue] {
        let status = piece.withUnsafeBytes {
            XML_Parse(parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32($0.count), isLast ? 1 : 0)
        }
        fed += piece.count
        if let failure { throw failure }
        guard status == XML_STATUS_OK else {
            let reason = XML_ErrorString(XML_GetErrorCode(parser)).map { String(cString: $0) } ?? "unknown"
            throw JobFailure.badContent("line \(XML_GetCurrentLineNumber(parser)): Expected XML, but got: \(reason)")
        }
        guard fed - mark <= RowLimits.rowBytes + piece.count else { throw RowLimits.tooLarge }
        return exchange(&rows, with: [])
    }

    private static func of(_ pointer: UnsafeMutableRawPointer?) -> XMLRowParser? {
        pointer.map { Unmanaged<XMLRowParser>.fromOpaque($0).takeUnretainedValue() }
    }

    private static func local(_ name: String) -> String { String(name.split(separator: ":").last ?? "") }

    private func fail(_ failure: JobFailure) {
        self.failure = failure
        XML_StopParser(parser, XML_Bool(0))
    }

    private func moveMark() { if path.isEmpty { mark = Int(XML_GetCurrentByteIndex(parser)) } }

    private func open(_ name: UnsafePointer<XML_Char>?, _ list: UnsafeMutablePointer<UnsafePointer<XML_Char>?>?) {
        moveMark()
        depth += 1
        guard depth <= Self.depthLimit else { return fail(.badContent("Expected at most \(Self.depthLimit) levels")) }
        var open = Open(name: Self.local(name.map { String(cString: $0) } ?? ""))
        guard !path.isEmpty || open.name == element else { return }
        var next = 0
        // Expat ends the list of names and values with a null pointer.
        while let list, let key = list[next].map({ String(cString: $0) }), let value = list[next + 1] {
            if !key.hasPrefix("xmlns") { open.add(Self.local(key), .string(String(cString: value))) }
            next += 2
        }
        path.append(open)
    }

    private func close() {
        depth -= 1
        if let closed = path.popLast() {
            if path.isEmpty { rows.append(closed.value) } else { path[path.count - 1].add(closed.name, closed.value) }
        }
        moveMark()
    }

    private func add(_ characters: UnsafeRawBufferPointer) {
        if path.isEmpty { moveMark() } else { path[path.count - 1].text += characters }
    }
}
