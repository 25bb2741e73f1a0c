import JSON
import JobKit

/// One row a line; empty lines are none.
struct LineReader: RowReader {
    private let row: (ArraySlice<UInt8>) throws -> JSONValue
    private var held: [UInt8] = []
    private var line = 0

    init(_ row: @escaping (ArraySlice<UInt8>) throws -> JSONValue) { self.row = row }

    mutating func read(_ piece: [UInt8], isLast: Bool) throws -> [JSONValue] {
        var lines = (held + piece).split(separator: 10, omittingEmptySubsequences: false)
        guard lines.allSatisfy({ $0.count <= RowText.rowBytes }) else { throw RowText.tooLarge }
        held = isLast ? [] : Array(lines.removeLast())
        var rows: [JSONValue] = []
        for var text in lines {
            line += 1
            if text.last == 13 { text.removeLast() }
            do {
                if !text.isEmpty { rows.append(try row(text)) }
            } catch let failure as JobFailure {
                throw JobFailure.badContent("line \(line): \(failure.text)")
            }
        }
        return rows
    }
}

/// RFC 4180, with any delimiter and either end of lines. A quote within a field that began without one is text.
struct CSVReader: RowReader {
    private enum Place {
        case fieldStart
        case plain
        case quoted
        /// Behind a quote within quotes: another one is text, anything else ends the field.
        case behindQuote
    }

    private let delimiter: UInt8
    private var awaitsHeader: Bool
    private var names: [String]?
    private var place = Place.fieldStart
    private var field: [UInt8] = []
    private var fields: [String] = []
    private var size = 0
    private var line = 1

    init(_ format: RowFormat) {
        (delimiter, awaitsHeader, names) = (format.delimiter, format.hasHeader, format.columns?.map(\.name))
    }

    mutating func read(_ piece: [UInt8], isLast: Bool) throws -> [JSONValue] {
        var rows: [JSONValue] = []
        for byte in piece {
            size += 1
            guard size <= RowText.rowBytes else { throw RowText.tooLarge }
            switch (place, byte) {
            case (.quoted, 34): place = .behindQuote
            case (.quoted, _): field.append(byte)
            case (.fieldStart, 34): place = .quoted
            case (.behindQuote, 34):
                field.append(byte)
                place = .quoted
            case (_, delimiter): endField()
            case (_, 10), (_, 13): try endRow(&rows)
            case (.behindQuote, _): throw JobFailure.badContent("line \(line): Expected a delimiter behind a quote")
            case (.fieldStart, _), (.plain, _):
                field.append(byte)
                place = .plain
            }
            if byte == 10 { line += 1 }
        }
        guard isLast else { return rows }
        guard place != .quoted else { throw JobFailure.badContent("Expected a closing quote before the end") }
        try endRow(&rows)
        return rows
    }

    private mutating func endField() {
        fields.append(String(decoding: field, as: UTF8.self))
        field.removeAll(keepingCapacity: true)
        place = .fieldStart
    }

    private mutating func endRow(_ rows: inout [JSONValue]) throws {
        size = 0
        guard place != .fieldStart || !fields.isEmpty else { return }
        endField()
        let values = exchange(&fields, with: [])
        if exchange(&awaitsHeader, with: false) {
            guard names != nil || Set(values).count == values.count else {
                throw JobFailure.badContent("Expected different names in the header; give 'columns' instead")
            }
            names = names ?? values
            return
        }
        let names = names ?? values.indices.map { "column\($0 + 1)" }
        self.names = names
        guard values.count == names.count else {
            throw JobFailure.badContent("line \(line): Expected \(names.count) fields, but got \(values.count)")
        }
        rows.append(RowText.row(names, values))
    }
}

/// Finds where the elements of one long list end; the parser reads each.
struct JSONListReader: RowReader {
    /// 1 directly within the list.
    private var depth = 0
    private var isOver = false
    private var isInText = false
    private var isEscaped = false
    private var hasComma = false
    private var element: [UInt8] = []

    mutating func read(_ piece: [UInt8], isLast: Bool) throws -> [JSONValue] {
        var rows: [JSONValue] = []
        for byte in piece {
            if isInText {
                (isInText, isEscaped) = (isEscaped || byte != 34, !isEscaped && byte == 92)
            } else if byte == 32 || byte == 9 || byte == 10 || byte == 13 {
                if element.isEmpty { continue }
            } else if depth == 0 {
                guard byte == UInt8(ascii: "["), !isOver else { throw Self.noList }
                depth = 1
                continue
            } else if depth == 1, byte == UInt8(ascii: ",") || byte == UInt8(ascii: "]") {
                isOver = byte == UInt8(ascii: "]")
                if !isOver || hasComma || !element.isEmpty { rows.append(try RowText.json(element[...])) }
                (element, hasComma, depth) = ([], true, isOver ? 0 : 1)
                continue
            } else {
                isInText = byte == 34
                if byte == UInt8(ascii: "[") || byte == UInt8(ascii: "{") { depth += 1 }
                if byte == UInt8(ascii: "]") || byte == UInt8(ascii: "}") { depth = max(1, depth - 1) }
            }
            element.append(byte)
            guard element.count <= RowText.rowBytes else { throw RowText.tooLarge }
        }
        guard isOver || !isLast else { throw Self.noList }
        return rows
    }

    private static let noList = JobFailure.badContent("Expected one whole JSON list of rows, but got something else")
}
