import JSON
import JobKit

/// Streams a list that is inside objects, as in `{"data": [...]}`. Other members are skipped, unless a path names them.
final class JSONEnvelope: DocumentParser {
    private enum Place {
        case start, name, value, afterValue, end
        /// Within a value that is no object on the way to the list.
        case list, kept, skipped
    }

    private static let malformed = JobFailure.badContent("The file is not one complete JSON object")

    /// The objects around the list, with the members that paths name; the outermost first.
    private(set) var enclosing: [JSONValue] = []
    private let items: String
    /// Empty if the outermost object is the only row.
    private let names: [String]
    private let selection: Selection?
    private let allowsEmpty: Bool
    private var list = JSONListParser()
    private var place = Place.start
    private var open: [JSONObject] = []
    private var name = ""
    /// The bytes of a name, a kept value, or the part of the list that is in the current piece.
    private var held: [UInt8] = []
    private var depth = 0
    private var isInText = false
    private var isEscaped = false
    private var hasList = false
    /// The first members, for messages.
    private var seen: [String] = []

    init(items: String, _ selection: Selection?, allowsEmpty: Bool) {
        self.items = items
        self.selection = selection
        self.allowsEmpty = allowsEmpty
        names = items.split(separator: ".").map(String.init)
    }

    func read(_ piece: [UInt8], isLast: Bool) throws -> [JSONValue] {
        var rows: [JSONValue] = []
        for byte in piece { try read(byte, into: &rows) }
        if place == .list { rows += try list.read(exchange(&held, with: []), isLast: false) }
        guard held.count <= RowLimits.rowBytes else { throw RowLimits.tooLarge }
        guard isLast else { return rows }
        guard place == .end else { throw Self.malformed }
        guard hasList || allowsEmpty else {
            throw JobFailure.badContent(
                "There is no list \(quoted(items)); the file has \(seen.isEmpty ? "no members" : listed(seen)). "
                    + "Correct 'items'. If such a file means that there are no rows, set allowEmpty: true"
            )
        }
        return rows
    }

    private func read(_ byte: UInt8, into rows: inout [JSONValue]) throws {
        if isInText {
            isInText = isEscaped || byte != .quote
            isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
            if place != .skipped { held.append(byte) }
            return
        }
        switch place {
        case .list, .kept, .skipped: try readValue(byte, into: &rows)
        case _ where byte <= .space: break
        case .start where byte == UInt8(ascii: "{") && names.isEmpty:
            beginList(with: [UInt8(ascii: "[")])
            try readValue(byte, into: &rows)
        case .start where byte == UInt8(ascii: "{"): beginObject()
        case .start where byte == UInt8(ascii: "["):
            throw JobFailure.badContent("The file is a list itself. Remove 'items'")
        case .name where byte == .quote && held.isEmpty:
            held = [byte]
            isInText = true
        case .name where byte == .colon:
            guard let text = (try? JSONParser.parse(exchange(&held, with: [])))?.stringValue else {
                throw Self.malformed
            }
            name = text
            place = .value
            if seen.count <= 20 { seen.append((names.prefix(open.count - 1) + [name]).joined(separator: ".")) }
        case .name where byte == UInt8(ascii: "}") && held.isEmpty, .afterValue: try endValue(at: byte)
        case .value: try beginValue(byte, into: &rows)
        case .start, .name, .end: throw Self.malformed
        }
    }

    private func beginObject() {
        open.append(JSONObject())
        place = .name
    }

    private func beginList(with start: [UInt8]) {
        enclosing = open.map { .object($0) }
        held = start
        hasList = true
        place = .list
    }

    private func beginValue(_ byte: UInt8, into rows: inout [JSONValue]) throws {
        let isOnTheWay = name == names[open.count - 1]
        guard !isOnTheWay || !hasList else {
            throw JobFailure.badContent("The member \(quoted(name)) occurs twice. Remove one")
        }
        if isOnTheWay, open.count < names.count, byte == UInt8(ascii: "{") { return beginObject() }
        if isOnTheWay, open.count == names.count, byte == UInt8(ascii: "[") {
            beginList(with: [])
        } else {
            let outer = selection?.wanted.outer
            place = outer?.isWhole == true || outer?.children[WantedParts.key(for: name)] != nil ? .kept : .skipped
        }
        try readValue(byte, into: &rows)
    }

    private func readValue(_ byte: UInt8, into rows: inout [JSONValue]) throws {
        let closes = byte == UInt8(ascii: "]") || byte == UInt8(ascii: "}")
        guard depth > 0 || !closes && byte != .comma else {
            if place == .kept { try keep(JobContent.json(exchange(&held, with: [])[...])) }
            return try endValue(at: byte)
        }
        if place != .skipped { held.append(byte) }
        isInText = byte == .quote
        if byte == UInt8(ascii: "[") || byte == UInt8(ascii: "{") { depth += 1 }
        if closes { depth -= 1 }
        guard place == .list, depth == 0 else { return }
        if names.isEmpty { held.append(UInt8(ascii: "]")) }
        rows += try list.read(exchange(&held, with: []), isLast: true)
        place = names.isEmpty ? .end : .afterValue
    }

    private func keep(_ value: JSONValue) throws {
        guard hasList else { return open[open.count - 1].set(name, value) }
        try selection?.checkIsNotLate(
            JSONObject.Member(key: name, value: value),
            distances: list.isEmpty ? [] : [names.count - open.count + 1],
            advice: "Set items: \".\", and 'split' to the list's path"
        )
    }

    private func endValue(at byte: UInt8) throws {
        guard byte == .comma || byte == UInt8(ascii: "}") else { throw Self.malformed }
        if byte != .comma { open.removeLast() }
        place = byte == .comma ? .name : open.isEmpty ? .end : .afterValue
    }
}
