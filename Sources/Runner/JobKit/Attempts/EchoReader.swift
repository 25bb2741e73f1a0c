/// Recognises a text in bytes, whichever of its characters are escaped and however: as JSON, a programming language,
/// a URL, HTML or quoted-printable would write them, also several times over.
struct EchoReader {
    /// One way to read the bytes at a position.
    typealias Reading = (value: UInt32, end: Int)

    /// The value of an entity like `&uuml;`. It passes for any character but an ASCII letter or digit.
    private static let named = UInt32.max
    /// Four rounds of escaping make sixteen backslashes of one.
    private static let repeatLimit = 16
    private static let controls: [UInt8: UInt32] = [
        UInt8(ascii: "b"): 8, UInt8(ascii: "t"): 9, UInt8(ascii: "n"): 10, UInt8(ascii: "f"): 12, UInt8(ascii: "r"): 13,
    ]

    private let bytes: UnsafeBufferPointer<UInt8>
    /// Whether it has looked past the end, so that more bytes could change a result.
    private(set) var needsMore = false

    init(_ bytes: UnsafeBufferPointer<UInt8>) { self.bytes = bytes }

    mutating func byte(at position: Int) -> UInt8? {
        if position < bytes.count { return bytes[position] }
        needsMore = true
        return nil
    }

    /// Where the text ends if it begins at this position.
    mutating func end(of text: [Unicode.Scalar], at start: Int) -> Int? {
        // Most attempts fail within a few plain characters, and should allocate nothing.
        var (count, position) = (0, start)
        while count < text.count, text[count].isASCII {
            guard let byte = byte(at: position) else { return nil }
            guard byte.isAlphanumeric else { break }
            guard text[count].value == byte else { return nil }
            (count, position) = (count + 1, position + 1)
        }
        var ends = [position]
        for character in text[count...] {
            var next: [Int] = []
            for start in ends {
                for end in self.ends(of: character, at: start) where !next.contains(end) { next.append(end) }
            }
            guard !next.isEmpty else { return nil }
            ends = next
        }
        return ends.max()
    }

    private mutating func ends(of character: Unicode.Scalar, at start: Int) -> [Int] {
        var ends = self.ends(ofUnit: character.value, at: start)
        switch character {
        case " " where byte(at: start) == UInt8(ascii: "+"): ends.append(start + 1)
        // SQL and CSV double their quotes.
        case "'", "\"": if let end = skip("\(character)\(character)", at: start) { ends.append(end) }
        case _ where !character.isASCII:
            let text = String(character)
            let misread = String(String.UnicodeScalarView(text.utf8.map { Unicode.Scalar($0) }))
            // Also UTF-8 that was read as Latin-1, and Latin-1 that was read as UTF-8.
            let encodings =
                [text, misread, "\u{FFFD}"].map { $0.utf8.map { UInt32($0) } }
                + [text.utf16.map { UInt32($0) }, [0xFFFD]]
            for units in encodings {
                var reached = [start]
                for unit in units { reached = reached.flatMap { self.ends(ofUnit: unit, at: $0) } }
                ends += reached
            }
        default: break
        }
        return ends
    }

    private mutating func ends(ofUnit unit: UInt32, at start: Int) -> [Int] {
        guard let byte = byte(at: start) else { return [] }
        var ends = unit == byte ? [start + 1] : []
        for (value, end) in escapes(at: start)
        where value == unit || value == Self.named && UInt8(exactly: unit)?.isAlphanumeric != true {
            ends.append(end)
        }
        return ends
    }

    // MARK: Escapes

    /// What an escape at this position could stand for: a character, or a unit of UTF-8 or UTF-16.
    mutating func escapes(at start: Int) -> [Reading] {
        switch byte(at: start) {
        case UInt8(ascii: "\\"): return bodies(from: start + 1, behind: "\\").flatMap { backslashed(at: $0) }
        case UInt8(ascii: "%"): return bodies(from: start + 1, behind: "25").compactMap { number(at: $0, digits: 2) }
        case UInt8(ascii: "&"): return bodies(from: start + 1, behind: "amp;").compactMap { entity(at: $0) }
        case UInt8(ascii: "="): return number(at: start + 1, digits: 2).map { [$0] } ?? []
        default: return []
        }
    }

    /// Where the rest of an escape may begin. Each further round of escaping has put the marker in between.
    private mutating func bodies(from start: Int, behind marker: String) -> [Int] {
        var starts = [start]
        while starts.count < Self.repeatLimit, let next = skip(marker, at: starts[starts.count - 1]) {
            starts.append(next)
        }
        return starts
    }

    private mutating func backslashed(at start: Int) -> [Reading] {
        guard let byte = byte(at: start) else { return [] }
        if let control = Self.controls[byte] { return [(control, start + 1)] }
        let reading: Reading? =
            switch byte {
            case UInt8(ascii: "u"):
                skip("{", at: start + 1).flatMap { number(at: $0, closedBy: "}") } ?? number(at: start + 1, digits: 4)
            case UInt8(ascii: "U"): number(at: start + 1, digits: 8)
            case UInt8(ascii: "x"): number(at: start + 1, digits: 2)
            case UInt8(ascii: "0")...UInt8(ascii: "3"): number(at: start, digits: 3, radix: 8)
            default: byte.isAlphanumeric ? nil : (UInt32(byte), start + 1)
            }
        return reading.map { [$0] } ?? []
    }

    private mutating func entity(at start: Int) -> Reading? {
        if let digits = skip("#x", at: start) ?? skip("#X", at: start) { return number(at: digits, closedBy: ";") }
        if let digits = skip("#", at: start) { return number(at: digits, closedBy: ";", radix: 10) }
        var end = start
        while end - start < 8, byte(at: end)?.isAlphanumeric == true { end += 1 }
        return end - start >= 2 ? skip(";", at: end).map { (Self.named, $0) } : nil
    }

    private mutating func skip(_ text: String, at start: Int) -> Int? {
        var position = start
        for expected in text.utf8 {
            guard byte(at: position) == expected else { return nil }
            position += 1
        }
        return position
    }

    private mutating func number(at start: Int, digits: Int, radix: UInt32 = 16) -> Reading? {
        let reading = longestNumber(at: start, digits: digits, radix: radix)
        return reading.end == start + digits ? reading : nil
    }

    private mutating func number(at start: Int, closedBy closer: String, radix: UInt32 = 16) -> Reading? {
        let (value, end) = longestNumber(at: start, digits: 7, radix: radix)
        return end > start ? skip(closer, at: end).map { (value, $0) } : nil
    }

    private mutating func longestNumber(at start: Int, digits: Int, radix: UInt32) -> Reading {
        var (value, end) = (UInt32(0), start)
        while end - start < digits, let byte = byte(at: end), byte.isAlphanumeric {
            let digit = UInt32(byte <= 0x39 ? byte - 0x30 : (byte | 0x20) - 0x57)
            guard digit < radix else { break }
            (value, end) = (value * radix + digit, end + 1)
        }
        return (value, end)
    }
}

extension UInt8 {
    /// In ASCII.
    var isAlphanumeric: Bool { self &- 0x30 < 10 || (self | 0x20) &- 0x61 < 26 }
}
