import Glibc
import JSON
import JobKit
import XMLReading

/// An xlsx file (ECMA-376), with everything that the cells of one sheet refer to.
final class Workbook {
    private struct Relation {
        let id: String
        let type: String
        let path: String
    }

    private static let textLimit = 512 << 20
    private static let itemLimit = 100_000

    var attempt: Attempt
    private(set) var sheetNames: [String] = []
    private(set) var sheetName = ""
    private(set) var isFrom1904 = false
    /// By the number in a cell's attribute `s`.
    private(set) var styles: [NumberStyle] = []
    private let file: FileSource
    private var sheetPath = ""
    private let texts = ByteStore()
    private var textEnds: [UInt32] = [0]

    /// Whether the file is a zip archive, as workbooks are. Throws for the workbooks that cannot be read.
    static func isOne(_ file: FileSource, _ attempt: Attempt) throws -> Bool {
        let start = try file.piece(at: 0, limit: 80, attempt)
        if start.starts(with: [0xD0, 0xCF, 0x11, 0xE0]) {
            throw RowFormat.unsupportedWorkbook("\(quoted(file.path)) is an .xls file, or has a password")
        }
        guard start.starts(with: [0x50, 0x4B, 3, 4]) else { return false }
        if start.dropFirst(30).starts(with: "mimetype".utf8) {
            throw RowFormat.unsupportedWorkbook("\(quoted(file.path)) is an OpenDocument file (.ods)")
        }
        return true
    }

    init(_ file: FileSource, sheet: JSONValue?, _ attempt: Attempt) throws {
        (self.file, self.attempt) = (file, attempt)
        guard try Self.isOne(file, attempt) else {
            throw JobFailure.badContent("\(quoted(file.path)) is not an xlsx workbook. If it is text, set its 'format'")
        }
        let main = try relations(of: "").first { $0.type == "officeDocument" }?.path ?? "xl/workbook.xml"
        guard !main.hasSuffix(".bin") else { throw RowFormat.unsupportedWorkbook(".xlsb files are not supported") }
        let related = try relations(of: main)
        try choose(sheet, in: main, related)
        if let path = related.first(where: { $0.type == "styles" })?.path { try readStyles(path) }
        if let path = related.first(where: { $0.type == "sharedStrings" })?.path { try readTexts(path) }
    }

    /// In percent of the compressed file.
    var shareRead: Int { lseek(file.file.number, 0, SEEK_CUR) * 100 / max(1, file.size) }

    func text(_ number: Int) -> ByteSpan? {
        number >= 0 && number < textEnds.count - 1 ? texts[Int(textEnds[number])..<Int(textEnds[number + 1])] : nil
    }

    func openSheet() throws -> XMLPart {
        guard let part = try part(sheetPath) else {
            throw JobFailure.badContent("The workbook is damaged: the sheet \(quoted(sheetName)) is missing")
        }
        return part
    }

    /// Only one part can be read at a time.
    private func part(_ path: String) throws -> XMLPart? {
        let (archive, wanted) = (try Archive(reading: file), path.lowercased())
        for _ in 0..<Self.itemLimit {
            guard let entry = try archive.next() else { break }
            if entry.name.lowercased().trimmingPrefix("/") == wanted { return XMLPart(archive, name: path) }
        }
        return nil
    }

    /// Calls `body` for each start tag of a small part.
    private func forEachTag(in path: String, _ body: @escaping (String, XMLPart.Attributes) -> Void) throws {
        guard let part = try part(path) else { return }
        var count = 0
        part.onOpen = { name, attributes in
            count += 1
            guard count <= 20 * Self.itemLimit else {
                throw JobFailure.tooLarge("\(path) of the workbook is too large")
            }
            body(name, attributes)
        }
        try part.run(attempt)
    }

    private func relations(of path: String) throws -> [Relation] {
        let names = path.split(separator: "/")
        var found: [Relation] = []
        let own: [String] = names.dropLast().map { String($0) } + ["_rels", "\(names.last ?? "").rels"]
        try forEachTag(in: own.joined(separator: "/")) { name, attributes in
            guard name == "Relationship", let target = attributes["Target"], found.count < Self.itemLimit else {
                return
            }
            var resolved = target.hasPrefix("/") ? [] : Array(names.dropLast())
            for step in target.prefix(256).split(separator: "/") where step != "." {
                if step == ".." { _ = resolved.popLast() } else { resolved.append(step) }
            }
            let type = String(attributes["Type"]?.suffix(64).split(separator: "/").last ?? "")
            let id = String(attributes["Id"]?.prefix(256) ?? "")
            found.append(Relation(id: id, type: type, path: resolved.joined(separator: "/")))
        }
        return found
    }

    private func choose(_ wanted: JSONValue?, in path: String, _ related: [Relation]) throws {
        let paths = Dictionary(related.filter { $0.type == "worksheet" }.map { ($0.id, $0.path) }) { first, _ in first }
        var sheets: [(name: String, path: String, isVisible: Bool)] = []
        try forEachTag(in: path) { [unowned self] name, attributes in
            if name == "workbookPr" { isFrom1904 = isFrom1904 || ["1", "true"].contains(attributes["date1904"]) }
            guard name == "sheet", let path = paths[attributes["id"] ?? ""], sheets.count < Self.itemLimit else {
                return
            }
            sheets.append(
                (String(attributes["name"]?.prefix(256) ?? ""), path, attributes["state"] ?? "visible" == "visible")
            )
        }
        guard !sheets.isEmpty else {
            throw JobFailure.badContent("\(quoted(file.path)) is a zip archive without a worksheet. Extract it first")
        }
        sheetNames = sheets.map(\.name)
        var index: Int? = sheets.firstIndex { $0.isVisible } ?? 0
        if let name = wanted?.scalarText, sheetNames != [Rejects.column] {
            let named = sheetNames.firstIndex { Layout.looseForm(of: $0) == Layout.looseForm(of: name) }
            let numbered = wanted?.int64Value.flatMap { (1...Int64(sheets.count)).contains($0) ? Int($0) - 1 : nil }
            index = numbered ?? named
        }
        guard let index else {
            let name = quoted(wanted?.scalarText ?? "")
            throw JobFailure.badContent("The workbook has no sheet \(name). Use one of \(listed(sheetNames))")
        }
        (sheetName, sheetPath) = (sheets[index].name, sheets[index].path)
    }

    private func readStyles(_ path: String) throws {
        var (custom, isInCellStyles) = ([Int: NumberStyle](), false)
        try forEachTag(in: path) { [unowned self] name, attributes in
            let id = attributes["numFmtId"].flatMap { Int($0) } ?? 0
            switch name {
            case "numFmt": custom[id] = NumberStyle(code: attributes["formatCode"] ?? "")
            case "cellXfs", "cellStyleXfs": isInCellStyles = name == "cellXfs"
            case "xf" where isInCellStyles: styles.append(custom[id] ?? NumberStyle(builtIn: id))
            default: break
            }
        }
    }

    private func readTexts(_ path: String) throws {
        guard let part = try part(path) else { return }
        var text = RichText()
        let tooLarge = JobFailure.tooLarge("The workbook has more than 512 MiB of distinct text. Save it as CSV")
        part.onOpen = { name, _ in text.open(name) }
        part.onText = { [unowned self] span in
            guard text.isInText else { return }
            guard texts.count + span.count <= Self.textLimit else { throw tooLarge }
            texts.append(span)
        }
        part.onClose = { [unowned self] name in
            text.close(name)
            guard name == "si" else { return }
            RichText.unescape(texts, from: Int(textEnds[textEnds.count - 1]))
            guard texts.count + 4 * textEnds.count < Self.textLimit else { throw tooLarge }
            textEnds.append(UInt32(texts.count))
        }
        try part.run(attempt)
    }
}

/// Tracks which characters of a string item are its text: its runs are, its phonetic guides are not.
struct RichText {
    private(set) var isInText = false
    private var isInGuide = false

    mutating func open(_ name: String) {
        if name == "rPh" { isInGuide = true }
        isInText = name == "t" && !isInGuide
    }

    mutating func close(_ name: String) {
        if name == "rPh" { isInGuide = false }
        isInText = false
    }

    /// The character that `_x000D_` at a position stands for.
    static func escape(in text: ByteSpan, at index: Int) -> Unicode.Scalar? {
        let underscore = UInt8(ascii: "_")
        guard text[index] == underscore, index + 6 < text.count, text[index + 1] == UInt8(ascii: "x"),
            text[index + 6] == underscore, text[index + 2] > .minus
        else { return nil }
        return UInt32(text.part(index + 2..<index + 6).text, radix: 16).flatMap { Unicode.Scalar($0) }
    }

    /// Replaces the escapes in the end of a buffer.
    static func unescape(_ store: ByteStore, from start: Int) {
        let text = store[start..<store.count]
        guard text.contains(UInt8(ascii: "_")) else { return }
        var (plain, index) = ([UInt8](), 0)
        while index < text.count {
            let scalar = escape(in: text, at: index)
            if let scalar { plain += String(scalar).utf8 } else { plain.append(text[index]) }
            index += scalar == nil ? 1 : 7
        }
        store.count = start
        store.append(plain)
    }
}

/// What a cell's number format makes of its number.
enum NumberStyle: Equatable {
    case number, date, time, dateTime
    /// Hours beyond 24, as in `[h]:mm`.
    case elapsed
    /// With leading zeros, as for postal codes.
    case padded(Int)

    init(builtIn id: Int) {
        self =
            switch id {
            case 14...17, 27...31, 34...36, 50...58: .date
            case 18...21, 32, 33, 45, 47: .time
            case 22: .dateTime
            case 46: .elapsed
            default: .number
            }
    }

    init(code: String) {
        if (2...32).contains(code.utf8.count), code.utf8.allSatisfy({ $0 == .zeroDigit }) {
            self = .padded(code.utf8.count)
            return
        }
        var (rest, letters, isElapsed) = (
            code.lowercased().replacing("general", with: "")[...], Set<Character>(), false
        )
        while let character = rest.popFirst(), character != ";" {
            switch character {
            case "\\", "_", "*": rest = rest.dropFirst()
            case "\"": rest = rest.drop { $0 != "\"" }.dropFirst()
            case "[":
                let inside = rest.prefix { $0 != "]" }
                isElapsed = isElapsed || !inside.isEmpty && inside.allSatisfy("hms".contains)
                rest = rest[inside.endIndex...].dropFirst()
            default: letters.insert(character)
            }
        }
        let hasTime = letters.contains("h") || letters.contains("s")
        let hasDate = letters.contains("y") || letters.contains("d") || letters.contains("m") && !hasTime
        // Letters beside digit placeholders are units, as in `0.0 m`.
        let isNumber = letters.contains("#") || letters.contains("0") && !letters.contains(":")
        self =
            isElapsed
            ? .elapsed : isNumber ? .number : hasDate ? hasTime ? .dateTime : .date : hasTime ? .time : .number
    }
}
