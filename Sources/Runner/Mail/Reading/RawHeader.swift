import Basics
import Foundation

/// The value of a header as it was sent. It is decoded here, because GMime 3.2.13 stops at the first encoded word that
/// ends in padding, and no version reads the names of charsets as mail programs mean them.
struct RawHeader {
    private static let quote = UInt8(ascii: "\"")
    private static let backslash = UInt8(ascii: "\\")

    private let bytes: ArraySlice<UInt8>
    /// For bytes outside encoded words that are not UTF-8.
    private let charset: String?

    /// Unfolds its lines.
    init(_ bytes: some Sequence<UInt8>, charset: String? = nil) {
        self.bytes = Self.trimmed(bytes.filter { $0 != 10 && $0 != 13 }[...])
        self.charset = charset
    }

    /// All of it, like a subject.
    var text: MailCharset.Decoded {
        var (result, words, plain, rest) = (MailCharset.Decoded(), [EncodedWord](), [UInt8](), bytes)
        func flush() {
            result += EncodedWord.decode(exchange(&words, with: []))
            let isUnicode = String(validating: plain, as: UTF8.self) != nil
            result += MailCharset.decode(exchange(&plain, with: []), label: isUnicode ? nil : charset)
        }
        while let byte = rest.first {
            guard let word = EncodedWord(atStartOf: rest) else {
                plain.append(byte)
                rest = rest.dropFirst()
                continue
            }
            if !words.isEmpty, plain.allSatisfy(Self.isSpace) { plain = [] }
            if !plain.isEmpty || words.last.map(word.continues) == false { flush() }
            words.append(word)
            rest = rest[word.end...]
        }
        flush()
        return result
    }

    /// The name of its first address: `Name <a@b>`, or the older `a@b (Name)`.
    var displayName: MailCharset.Decoded {
        var (name, comment, depth, hasAddress) = ([UInt8](), [UInt8](), 0, false)
        var rest = bytes
        while let byte = rest.first {
            if let word = EncodedWord(atStartOf: rest) {
                name += rest[..<word.end]
                if depth > 0 { comment += rest[..<word.end] }
                rest = rest[word.end...]
                continue
            }
            if byte == Self.quote, depth == 0 {
                name += Self.takeQuoted(from: &rest)
                continue
            }
            rest = rest.dropFirst()
            name.append(byte)
            if byte == UInt8(ascii: ")"), depth > 0 { depth -= 1 }
            if depth > 0 { comment.append(byte) }
            if byte == UInt8(ascii: "(") { depth += 1 }
            guard depth == 0 else { continue }
            switch Unicode.Scalar(byte) {
            case "<" where !name.dropLast().allSatisfy(Self.isSpace):
                return RawHeader(name.dropLast(), charset: charset).text
            case "@": hasAddress = true
            // What precedes it names a group.
            case ":" where rest.contains(UInt8(ascii: ";")): name = []
            case "," where hasAddress: rest = []
            default: break
            }
        }
        return RawHeader(comment, charset: charset).text
    }

    /// A parameter like `filename`: by RFC 2231, or else with encoded words, as most mail programs write it.
    func parameter(_ name: String) -> MailCharset.Decoded? {
        let all = parameters
        var pieces: [(bytes: [UInt8], isEncoded: Bool)] = all[name + "*"].map { [($0, true)] } ?? []
        let numbered = all.compactMap { key, value -> (number: Int, bytes: [UInt8], isEncoded: Bool)? in
            let fields = key.split(separator: "*")
            guard fields.count == 2, fields[0] == name, let number = Int(fields[1]) else { return nil }
            return (number, value, key.hasSuffix("*"))
        }
        if pieces.isEmpty { pieces = numbered.sorted { $0.number < $1.number }.map { ($0.bytes, $0.isEncoded) } }
        guard pieces.contains(where: \.isEncoded) else {
            return (pieces.isEmpty ? all[name] : pieces.flatMap(\.bytes)).map { RawHeader($0, charset: charset).text }
        }
        let fields = pieces[0].bytes.split(separator: UInt8(ascii: "'"), maxSplits: 2, omittingEmptySubsequences: false)
        var label: String?
        if pieces[0].isEncoded, fields.count == 3 {
            (label, pieces[0].bytes) = (String(decoding: fields[0], as: UTF8.self), Array(fields[2]))
        }
        let content = pieces.flatMap { $0.isEncoded ? PercentEncoding.decode(bytes: $0.bytes) : $0.bytes }
        return MailCharset.decode(content, label: label)
    }

    /// By their names in lower case. Of two with one name, the first counts.
    private var parameters: [String: [UInt8]] {
        let (semicolon, equals) = (UInt8(ascii: ";"), UInt8(ascii: "="))
        var (found, rest) = ([String: [UInt8]](), bytes)
        while let start = rest.firstIndex(of: semicolon) {
            let name = rest[(start + 1)...].prefix { $0 != equals && $0 != semicolon }
            rest = rest[name.endIndex...]
            guard rest.first == equals else { continue }
            rest = rest.dropFirst().drop(while: Self.isSpace)
            let value =
                rest.first == Self.quote
                ? Self.takeQuoted(from: &rest) : Array(Self.trimmed(rest.prefix { $0 != semicolon }))
            let key = String(decoding: Self.trimmed(name), as: UTF8.self).lowercased()
            found[key] = found[key] ?? value
        }
        return found
    }

    /// Only `\"` and `\\` are escapes: other backslashes belong to a Windows path, or to a character in Shift JIS.
    private static func takeQuoted(from rest: inout ArraySlice<UInt8>) -> [UInt8] {
        var content: [UInt8] = []
        rest = rest.dropFirst()
        while let byte = rest.popFirst(), byte != quote {
            let isEscape = byte == backslash && (rest.first == quote || rest.first == backslash)
            content.append(isEscape ? rest.removeFirst() : byte)
        }
        return content
    }

    private static func isSpace(_ byte: UInt8) -> Bool { byte == 32 || byte == 9 }

    private static func trimmed(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> { bytes.trimming(where: isSpace) }
}
