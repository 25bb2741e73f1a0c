import JobKit

/// Converts a response body to UTF-8.
enum ResponseText {
    /// Servers add these labels by default, whatever they send.
    private static let defaultLabels = ["iso-8859-1", "iso8859-1", "latin1", "us-ascii", "ascii", "windows-1252"]

    /// A body that does not fit its charset is returned as it is: the request has had its effect, so the job continues.
    static func utf8(_ bytes: [UInt8], contentType: String?, _ attempt: Attempt) -> [UInt8] {
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { return Array(bytes.dropFirst(3)) }
        guard let charset = charset(of: bytes, contentType: contentType), charset != "utf-8" else { return bytes }
        var candidates = [charset]
        if defaultLabels.contains(charset) {
            if String(validating: bytes, as: UTF8.self) != nil { return bytes }
            // As in browsers. It differs from ISO-8859-1 only where that has control characters.
            candidates = ["windows-1252", "iso-8859-1"]
        }
        for name in candidates {
            if let text = try? TextConverter(name, isReading: true).convert(bytes, isLast: true) { return text }
        }
        attempt.note("The response cannot be read as \(quoted(charset)), so it is read as UTF-8.")
        return bytes
    }

    /// From the byte order mark, the header or the XML declaration.
    private static func charset(of bytes: [UInt8], contentType: String?) -> String? {
        if bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF]) { return "utf-16" }
        if let declared = value(of: "charset", in: contentType ?? "") { return declared }
        guard bytes.starts(with: "<?xml".utf8) else { return nil }
        let declaration = bytes.prefix(200).prefix { $0 != UInt8(ascii: ">") }
        return value(of: "encoding", in: String(decoding: declaration, as: UTF8.self))
    }

    private static func value(of name: String, in text: String) -> String? {
        let words = text.lowercased().split { $0.isWhitespace || ";=\"'".contains($0) }
        return words.drop { $0 != name }.dropFirst().first.map { String($0) }
    }
}
