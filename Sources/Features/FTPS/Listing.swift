import Basics
import HTTPAPI
import Shares

/// Writes the lines of LIST, NLST and MLSD. All times are UTC.
struct Listing {
    enum Fact: String, CaseIterable {
        case type, size, modify
    }

    /// In milliseconds. Like ls, LIST shows the year instead of the time for what is older.
    private static let halfYear: Int64 = 180 * 86_400_000

    private let verb: String
    private let facts: [Fact]
    private let prefix: String
    private let now = SystemClock.now.rawValue

    /// - Parameter prefix: what NLST puts before each name.
    init(_ verb: String, facts: [Fact], prefix: String) { (self.verb, self.facts, self.prefix) = (verb, facts, prefix) }

    func append(_ entry: ShareEntry, to buffer: inout [UInt8]) {
        switch verb {
        case "MLSD": buffer += (Self.facts(facts, of: entry) + " ").utf8
        case "LIST": buffer += columns(of: entry).utf8
        default: buffer += prefix.utf8
        }
        buffer += entry.name.utf8
        buffer += "\r\n".utf8
    }

    /// `type=file;size=2;modify=20260131120000;`
    static func facts(_ facts: [Fact], of entry: ShareEntry) -> String {
        var text = ""
        for fact in facts {
            switch fact {
            case .type: text += entry.isFolder ? "type=dir;" : "type=file;"
            case .size: text += entry.isFolder ? "" : "size=\(entry.size);"
            case .modify: text += "modify=\(time(entry));"
            }
        }
        return text
    }

    /// `20260131120000`
    static func time(_ entry: ShareEntry) -> String {
        let digits = DateTime.text(entry.modifiedAt).utf8.filter { $0 >= 0x30 && $0 <= 0x39 }
        return String(decoding: digits.prefix(14), as: UTF8.self)
    }

    private func columns(of entry: ShareEntry) -> String {
        // Sun, 06 Nov 1994 08:49:37 GMT
        let date = Array(DateTime.httpText(entry.modifiedAt / 1_000).utf8)
        func part(_ range: Range<Int>) -> String { String(decoding: date[range], as: UTF8.self) }
        let (mode, size) = (entry.isFolder ? "drwxr-xr-x" : "-rw-r--r--", String(entry.size))
        let padding = String(repeating: " ", count: max(0, 12 - size.utf8.count))
        let when = now - entry.modifiedAt < Self.halfYear ? part(17..<22) : part(11..<16)
        return "\(mode) 1 thalweg thalweg \(padding)\(size) \(part(8..<11)) \(part(5..<7)) \(when) "
    }
}
