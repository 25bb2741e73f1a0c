import Basics
import Foundation

/// A piece of a header like `=?utf-8?q?Gr=C3=BC=C3=9Fe?=` (RFC 2047).
struct EncodedWord {
    private static let mark = UInt8(ascii: "?")
    private static let equals = UInt8(ascii: "=")

    let charset: String
    private let isBase64: Bool
    private let content: ArraySlice<UInt8>
    /// The index behind it.
    let end: Int

    /// Nil unless the bytes begin with one.
    init?(atStartOf bytes: ArraySlice<UInt8>) {
        guard bytes.starts(with: "=?".utf8) else { return nil }
        let fields = bytes.dropFirst(2).split(separator: Self.mark, maxSplits: 3, omittingEmptySubsequences: false)
        guard fields.count == 4, fields[3].first == Self.equals, !fields[0].isEmpty, !fields[0].contains(32),
            fields[1].count == 1, let encoding = fields[1].first, "bBqQ".utf8.contains(encoding)
        else { return nil }
        // A language may follow the charset.
        charset = String(decoding: fields[0].prefix { $0 != UInt8(ascii: "*") }, as: UTF8.self).lowercased()
        (isBase64, content, end) = ("bB".utf8.contains(encoding), fields[2], fields[3].startIndex + 1)
    }

    /// Whether both are parts of one text. Each word in UTF-7 or UTF-16 begins a new state of its decoder.
    func continues(_ previous: EncodedWord) -> Bool {
        charset == previous.charset && isBase64 == previous.isBase64 && !["utf-7", "utf-16"].contains(charset)
    }

    /// Decodes words that continue each other. Senders split them within characters, and even within Base64.
    static func decode(_ words: [EncodedWord]) -> MailCharset.Decoded {
        guard let first = words.first else { return MailCharset.Decoded() }
        let joined = words.flatMap(\.content)[...]
        guard first.isBase64 else {
            let spaced = joined.map { $0 == UInt8(ascii: "_") ? 32 : $0 }
            return MailCharset.decode(PercentEncoding.decode(bytes: spaced, sign: equals), label: first.charset)
        }
        var pieces = words.map { base64($0.content) }
        // Others leave out the padding of each word, but then no bits are left over.
        if !words.dropLast().contains(where: { $0.content.contains(equals) }),
            joined.last == equals || pieces.contains(where: { !$0.isExact })
        {
            pieces = [base64(joined)]
        }
        var decoded = MailCharset.decode(pieces.flatMap(\.bytes), label: first.charset)
        decoded.isExact = decoded.isExact && pieces.allSatisfy(\.isExact)
        return decoded
    }

    /// Skips what is not Base64, and goes on after padding.
    private static func base64(_ text: ArraySlice<UInt8>) -> (bytes: [UInt8], isExact: Bool) {
        var (bytes, isExact) = ([UInt8](), true)
        for group in text.split(separator: equals) {
            var digits = group.filter(Base64.alphabet.contains)
            if digits.count % 4 == 1 { digits.removeLast() }
            let piece = Base64.decode(String(decoding: digits, as: UTF8.self)) ?? []
            let canonical = Base64.encode(piece).utf8.filter { $0 != equals }
            if canonical != group.filter({ $0 > 32 }) { isExact = false }
            bytes += piece
        }
        return (bytes, isExact)
    }
}
