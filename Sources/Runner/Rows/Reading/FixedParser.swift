import Basics
import JSON
import JobKit

/// Reads columns of fixed widths, from lines or from records without line ends.
///
/// Writers may drop the blanks at the end of a line, and readers may name only the first columns. So a line of another
/// length is no fault by itself.
final class FixedParser: DocumentParser {
    private typealias Record = Substring.UnicodeScalarView

    private static let sampleBytes = 64 << 10

    /// What may have been misread. It is known after the last row.
    private(set) var warning: String?
    /// Why rows are bad, by their numbers. The reader removes them.
    var damages: [Int: String] = [:]
    private let columns: [RowFormat.Column]
    private let width: Int
    private let skipped: Int
    private let allowsEmpty: Bool
    private let recordLength: Int?
    /// The length that most of the first lines have, if there is one.
    private var usualLength: Int?
    /// The length of all lines in bytes, if their writer has padded them by bytes instead of characters.
    private var paddedBytes: Int?
    private var held: [UInt8] = []
    /// Of the current line or record, from 1.
    private var number = 0
    private var rowCount = 0
    private var hadShortLine = false
    /// Whether the first row has text after its last column, and room for further records.
    private var mayHoldRecords = false

    init(_ format: RowFormat, _ input: TextInput) throws {
        columns = format.columns ?? []
        width = columns.reduce(0) { $0 + $1.width }
        skipped = format.skippedRows ?? 0
        allowsEmpty = format.allowsEmpty
        guard let length = format.recordLength else {
            recordLength = nil
            let sample = try input.prefix(Self.sampleBytes)
            let lines = sample.split(separator: .lineFeed).dropFirst(skipped)
            let lengths = lines.map { line in line.count { $0 & 0xC0 != 0x80 && $0 != .carriageReturn } }
            let counts = Dictionary(lengths.map { ($0, 1) }, uniquingKeysWith: +)
            usualLength = counts.first { 2 * $0.value > lengths.count }?.key
            guard input.encoding ?? "UTF-8" == "UTF-8" else { return }
            // The sample may end within its last line.
            let whole = zip(lines, lengths).dropLast(sample.count < Self.sampleBytes ? 0 : 1).filter { $0.1 > 0 }
            paddedBytes = Self.paddedBytes(of: whole.map { ($0.count { $0 != .carriageReturn }, $1) }, width: width)
            return
        }
        guard length >= width else {
            throw JobFailure.invalid("'recordLength' must be at least \(width), the sum of the columns' widths")
        }
        // A rejects file has lines, whatever its source had.
        let start = try input.prefix(skipped + 4 * width + 4).drop { $0 == .lineFeed }
        let surplus = String(decoding: start, as: UTF8.self)[...].unicodeScalars.dropFirst(width)
        recordLength = Self.isRejection(surplus) ? nil : length
    }

    private static func paddedBytes(of lines: [(bytes: Int, characters: Int)], width: Int) -> Int? {
        guard lines.count > 1, case let size = lines[0].bytes, size >= width, lines.allSatisfy({ $0.bytes == size })
        else { return nil }
        // Otherwise the lines may be padded by characters, and happen to have equally many long ones.
        return lines.contains { $0.characters == size || $0.characters < width } ? size : nil
    }

    private static func isRejection(_ surplus: Record) -> Bool { surplus.starts(with: "row ".unicodeScalars) }

    func read(_ piece: [UInt8], isLast: Bool) throws -> [JSONValue] {
        let bytes = held + piece
        let rows =
            try recordLength.map { try records(in: bytes, length: $0, isLast: isLast) }
            ?? lines(in: bytes, isLast: isLast)
        guard isLast else { return rows }
        guard number == 0 || number >= skipped || allowsEmpty else {
            throw JobFailure.badContent("'skipRows' is \(skipped), but the file has only \(number) rows. Lower it")
        }
        if mayHoldRecords, rowCount == 1 {
            warning = "The only line is longer than the columns. If it holds several records, set 'recordLength'."
        }
        return rows
    }

    private func records(in bytes: [UInt8], length: Int, isLast: Bool) throws -> [JSONValue] {
        var rows: [JSONValue] = []
        var start = 0
        var count = 0
        func take(upTo end: Int) throws {
            number += 1
            let record = bytes[start..<end]
            guard !record.contains(where: { $0 == .lineFeed || $0 == .carriageReturn }) else {
                throw JobFailure.badContent("record \(number): It has a line end. Correct or remove 'recordLength'")
            }
            if number > skipped, record.contains(where: { $0 > .space }) { rows.append(row(Self.scalars(record))) }
            start = end
            count = 0
        }
        for index in bytes.indices where bytes[index] & 0xC0 != 0x80 {
            if count == length { try take(upTo: index) }
            count += 1
        }
        if isLast, bytes[start...].contains(where: { $0 > .space }) {
            guard count == length else {
                throw JobFailure.badContent(
                    "record \(number + 1): The file ends after \(count) of its \(length) characters. "
                        + "Fetch the file again, or correct 'recordLength'"
                )
            }
            try take(upTo: bytes.count)
        }
        held = Array(bytes[start...])
        return rows
    }

    private func lines(in bytes: [UInt8], isLast: Bool) throws -> [JSONValue] {
        var lines = bytes.split(separator: .lineFeed, omittingEmptySubsequences: false)
        guard lines.allSatisfy({ $0.count <= RowLimits.rowBytes }) else {
            throw JobFailure.tooLarge(
                "A line has more than 1 MiB. If the records have no line ends, set 'recordLength'"
            )
        }
        let rest = lines.removeLast()
        held = Array(rest)
        var rows = try lines.compactMap { try row(ofLine: $0, hasEnd: true) }
        if isLast, !rest.isEmpty, let last = try row(ofLine: rest, hasEnd: rest.last == .carriageReturn) {
            rows.append(last)
        }
        return rows
    }

    private func row(ofLine line: ArraySlice<UInt8>, hasEnd: Bool) throws -> JSONValue? {
        number += 1
        // All lines but the first would pass for text after the last column.
        guard !line.dropLast().contains(.carriageReturn) else {
            throw JobFailure.badContent(
                "line \(number): A line ends in a carriage return alone. Save the file with LF or CRLF"
            )
        }
        guard number > skipped, line.contains(where: { $0 > .space }) else { return nil }
        let bytes = line.last == .carriageReturn ? line.dropLast() : line
        let record = Self.scalars(bytes)
        let length = record.count
        if length < bytes.count, bytes.count == paddedBytes, let row = row(byBytes: bytes) {
            rowCount += 1
            return row
        }
        if rowCount == 0, length > width { try checkFirst(record, hasEnd: hasEnd) }
        if !hasEnd, length < width { checkShortEnd(record) }
        hadShortLine = hadShortLine || length < width
        rowCount += 1
        if length > width, length != usualLength { checkLongEnd(record) }
        return row(record)
    }

    /// Columns that the step does not name may follow without a gap, but then the lines have one length.
    private func checkLongEnd(_ line: Record) {
        func isInNumber(_ sign: Unicode.Scalar) -> Bool { ("0"..."9").contains(sign) || sign == "." || sign == "," }
        let rest = line.dropFirst(width).prefix(while: isInNumber)
        guard let last = columns.last, case let value = line.dropFirst(width - last.width).prefix(last.width),
            value.last.map(isInNumber) == true, rest.contains(where: { $0 >= "0" })
        else { return }
        damages[rowCount] =
            "In line \(number), \(quoted(String(value) + String(rest))) goes on beyond the column "
            + "\(quoted(last.name)). Widen it, or name the rest as a column"
    }

    private func checkFirst(_ line: Record, hasEnd: Bool) throws {
        let surplus = line.dropFirst(width)
        guard width > 0, surplus.contains(where: { $0 > " " }), !Self.isRejection(surplus) else { return }
        guard hasEnd || line.count < 2 * width else {
            throw JobFailure.badContent(
                "The file has no line ends, and \(line.count) characters for columns of \(width). "
                    + "Set 'recordLength' to the length of one record"
            )
        }
        mayHoldRecords = !hasEnd || line.count % width == 0
    }

    /// A last line without a line end that is too short may also be a trailer, or lack only its blanks.
    private func checkShortEnd(_ line: Record) {
        guard !hadShortLine || line.last.map({ ("0"..."9").contains($0) }) == true else { return }
        var end = 0
        let column = columns.first { column in
            end += column.width
            return end > line.count
        }
        let name = quoted(column?.name ?? "")
        warning = "The file ends in the column \(name) of line \(number), without a line end. It may be cut off."
    }

    private static func scalars(_ bytes: ArraySlice<UInt8>) -> Record {
        String(decoding: bytes, as: UTF8.self)[...].unicodeScalars
    }

    /// Nil if a column would end within a character.
    private func row(byBytes line: ArraySlice<UInt8>) -> JSONValue? {
        let fields = cut(line)
        guard fields.allSatisfy({ String(validating: $0, as: UTF8.self) != nil }) else { return nil }
        return row(fields: fields.map(Self.scalars))
    }

    private func row(_ record: Record) -> JSONValue { row(fields: cut(record)) }

    private func cut<Line: Collection>(_ line: Line) -> [Line] where Line.SubSequence == Line {
        var rest = line
        return columns.map { column in
            defer { rest = rest.dropFirst(column.width) }
            return rest.prefix(column.width)
        }
    }

    private func row(fields: [Record]) -> JSONValue {
        var object = JSONObject()
        for (column, padded) in zip(columns, fields) {
            object.set(column.name, .string(String(padded.trimming { $0 == " " })))
        }
        return .object(object)
    }
}
