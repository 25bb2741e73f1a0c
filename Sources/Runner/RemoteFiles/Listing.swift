import CCurl
import JobKit

/// Reads the folder listings of FTP. Only regular files are kept.
enum Listing {
    private typealias Line = ArraySlice<UInt8>

    private static let space = UInt8(ascii: " ")

    static func size(_ text: String) -> Int? { Int(text).flatMap { $0 < 0 ? nil : $0 } }

    /// MLSD (RFC 3659): `type=file;size=2;modify=20260131120000; a.txt`.
    ///
    /// - Throws: if no line has a type.
    static func machine(_ bytes: [UInt8]) throws -> [RemoteFile] {
        let lines = lines(bytes)
        if let line = lines.first, !lines.contains(where: { text($0).lowercased().firstRange(of: "type=") != nil }) {
            throw unknownFormat(line)
        }
        return lines.compactMap { line in
            guard let gap = line.firstIndex(of: space) else { return nil }
            var (file, isFile) = (RemoteFile(name: text(line[(gap + 1)...])), false)
            for fact in text(line[..<gap]).lowercased().split(separator: ";") {
                let value = String(fact.drop { $0 != "=" }.dropFirst())
                switch fact.prefix(while: { $0 != "=" }) {
                case "type": isFile = value == "file"
                case "size": file.size = size(value)
                case "modify": (file.modified, file.tag) = (time(value), value)
                default: break
                }
            }
            return isFile ? file : nil
        }
    }

    /// The style of `ls -l`, or that of Windows.
    ///
    /// - Throws: if no line has either style. Single ones are the rest of a name with a line break in it.
    static func long(_ bytes: [UInt8]) throws -> [RemoteFile] {
        let lines = lines(bytes).filter { !$0.starts(with: "total ".utf8) }
        let entries = lines.compactMap { unix($0) ?? windows($0) }
        if entries.isEmpty, let line = lines.first { throw unknownFormat(line) }
        return entries.filter(\.isFile).map(\.file)
    }

    /// Whether a listing in the style of `ls -l` has one entry, of this name.
    static func isOnly(_ name: String, _ bytes: [UInt8]) -> Bool {
        let lines = lines(bytes)
        guard lines.count == 1, let found = unix(lines[0])?.file.name else { return false }
        return found == name || found.hasPrefix(name + " -> ")
    }

    private static func unknownFormat(_ line: Line) -> JobFailure {
        .badContent("The server lists files in an unknown format: \(quoted(text(line)))")
    }

    /// `-rw-r--r-- 1 ada staff 2 Jan 31 12:00 a.txt`. Owners may have spaces or be missing, so it looks for the date.
    private static func unix(_ line: Line) -> (file: RemoteFile, isFile: Bool)? {
        let fields = line.split(separator: space, maxSplits: 16)
        guard fields.count >= 6, fields[0].count >= 10 else { return nil }
        // Not from the count of links: `1 0 staff 2026` would pass for a size and a date.
        for index in 2..<fields.count - 4 {
            guard let size = size(text(fields[index])) else { continue }
            let date = fields[index + 1...index + 3].map(text)
            let isNumber = date.map { $0.allSatisfy { $0.isNumber || $0 == ":" } }
            guard isNumber[0] != isNumber[1], isNumber[2], date[isNumber[0] ? 0 : 1].count <= 2, date[2].count >= 4
            else { continue }
            let name = text(line[(fields[index + 3].endIndex + 1)...])
            return (
                RemoteFile(name: name, size: size, tag: date.joined(separator: " ")), line.first == UInt8(ascii: "-")
            )
        }
        return nil
    }

    /// `01-31-26  12:00PM  2 a.txt`, with `<DIR>` in place of the size for a folder.
    private static func windows(_ line: Line) -> (file: RemoteFile, isFile: Bool)? {
        let fields = line.split(separator: space, maxSplits: 3).map(text)
        guard fields.count == 4, fields[0].allSatisfy({ $0.isNumber || $0 == "-" }), fields[1].contains(":") else {
            return nil
        }
        let file = RemoteFile(name: fields[3], size: size(fields[2]), tag: "\(fields[0]) \(fields[1])")
        return (file, file.size != nil)
    }

    private static func time(_ digits: String) -> Int64? {
        let parts = [0, 8, 10, 12].map { digits.dropFirst($0).prefix($0 == 0 ? 8 : 2) }
        let seconds = ccurl_parse_date("\(parts[0]) \(parts[1]):\(parts[2]):\(parts[3]) GMT")
        return seconds < 0 ? nil : seconds
    }

    private static func lines(_ bytes: [UInt8]) -> [Line] { bytes.split { $0 == 10 || $0 == 13 } }
    private static func text(_ bytes: Line) -> String { String(decoding: bytes, as: UTF8.self) }
}
