import JSON
import JobKit

/// Turns rows into text in UTF-8, one after the other.
struct RowWriter {
    private let format: RowFormat
    /// What an XML file says of itself.
    private let encoding: String
    private var names: [String]?
    private var count = 0

    init(_ format: RowFormat, encoding: String?) {
        (self.format, self.encoding, names) = (format, encoding ?? "UTF-8", format.columns?.map(\.name))
    }

    mutating func text(of row: JSONValue) throws -> [UInt8] {
        names = names ?? row.objectValue?.keys
        let start = count == 0 ? try opening() : []
        count += 1
        switch format.kind {
        case .json: return start + (count == 1 ? [10] : Array(",\n".utf8)) + row.serialized()
        case .jsonl: return row.serialized() + format.lineEnd
        case .xml: return start + (try xml(row, named: format.element)) + [10]
        case .csv: return start + line(try cells(of: row))
        case .fixed:
            return try zip(format.columns ?? [], cells(of: row)).flatMap { try padded($1, $0) } + format.lineEnd
        }
    }

    /// What follows the last row.
    func closing() throws -> [UInt8] {
        let end = format.kind == .json ? "\n]\n" : format.kind == .xml ? "</\(format.root)>\n" : ""
        return (count == 0 ? try opening() : []) + Array(end.utf8)
    }

    private func opening() throws -> [UInt8] {
        switch format.kind {
        case .json: Array("[".utf8)
        case .xml: Array("<?xml version=\"1.0\" encoding=\"\(encoding)\"?>\n<\(try checked(format.root))>\n".utf8)
        case .csv: format.hasHeader ? names.map(line) ?? [] : []
        case .jsonl, .fixed: []
        }
    }

    private func failure(_ text: String) -> JobFailure { .badContent("row \(count) of the target: \(text)") }

    private func cells(of row: JSONValue) throws -> [String] {
        guard let object = row.objectValue, let names else {
            throw failure("Expected an object, but got \(row.kindName)")
        }
        // Only who names the columns has chosen to leave fields out.
        if format.columns == nil, object.keys != names, let other = object.keys.first(where: { !names.contains($0) }) {
            throw failure("the first row had no field \(quoted(other)); give 'columns'")
        }
        return names.map { name in
            guard let value = object[name], !value.isNull else { return "" }
            return String(decoding: value.contentBytes, as: UTF8.self)
        }
    }

    private func line(_ cells: [String]) -> [UInt8] {
        let fields = cells.map { cell -> [UInt8] in
            let isPlain = !cell.utf8.contains { $0 == format.delimiter || $0 == 34 || $0 == 10 || $0 == 13 }
            // An empty line would be no row.
            guard !isPlain || cells == [""] else { return Array(cell.utf8) }
            return [34] + cell.utf8.flatMap { $0 == 34 ? [$0, $0] : [$0] } + [34]
        }
        return Array(fields.joined(separator: [format.delimiter])) + format.lineEnd
    }

    private func padded(_ cell: String, _ column: RowFormat.Column) throws -> [UInt8] {
        let room = column.width - cell.unicodeScalars.count
        guard room >= 0, !cell.utf8.contains(where: { $0 == 10 || $0 == 13 }) else {
            throw failure("\(quoted(column.name)) does not fit into \(column.width) characters of one line")
        }
        let spaces = [UInt8](repeating: 32, count: room)
        return column.isRight ? spaces + cell.utf8 : cell.utf8 + spaces
    }

    private func checked(_ name: String) throws -> String {
        guard let first = name.first, first.isLetter || first == "_",
            name.allSatisfy({ $0.isLetter || $0.isASCII && ($0.isNumber || "_-.".contains($0)) })
        else { throw failure("\(quoted(name)) cannot be a name in XML") }
        return name
    }

    private func xml(_ value: JSONValue, named name: String) throws -> [UInt8] {
        let content: [UInt8]
        switch value {
        case .null: return []
        case .array(let items): return try items.flatMap { try xml($0, named: name) }
        case .object(let object):
            content = try object.members.flatMap {
                try $0.key == "_text" ? escaped($0.value) : xml($0.value, named: $0.key)
            }
        case .bool, .number, .string: content = try escaped(value)
        }
        return Array("<\(try checked(name))>".utf8) + content + Array("</\(name)>".utf8)
    }

    private func escaped(_ value: JSONValue) throws -> [UInt8] {
        try value.contentBytes.flatMap { byte -> [UInt8] in
            switch Unicode.Scalar(byte) {
            case "<": return Array("&lt;".utf8)
            case ">": return Array("&gt;".utf8)
            case "&": return Array("&amp;".utf8)
            case "\r": return Array("&#13;".utf8)
            case "\t", "\n", " "...: return [byte]
            default: throw failure("XML cannot hold the control character \(byte)")
            }
        }
    }
}
