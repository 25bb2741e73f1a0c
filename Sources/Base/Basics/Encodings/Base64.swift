/// Base64 (RFC 4648). It writes the standard alphabet with padding, and reads both alphabets with or without it.
package enum Base64 {
    package static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

    private static let padding = UInt8(ascii: "=")

    /// The value of each byte as a digit of the standard alphabet; 255 for one that is none.
    private static let standardValues = (0...UInt8.max).map { UInt8(Self.alphabet.firstIndex(of: $0) ?? 255) }

    private static let valuesOfBothAlphabets = (0...UInt8.max).map { byte -> UInt8 in
        byte == UInt8(ascii: "-") ? 62 : byte == UInt8(ascii: "_") ? 63 : Self.standardValues[Int(byte)]
    }

    package static func encode(_ bytes: [UInt8]) -> String {
        let (alphabet, size) = (Self.alphabet, (bytes.count + 2) / 3 * 4)
        return String(unsafeUninitializedCapacity: size) { text in
            var (start, end) = (0, 0)
            while end < size {
                let left = bytes.count - start
                var bits = Int(bytes[start]) << 16
                if left > 1 { bits |= Int(bytes[start + 1]) << 8 }
                if left > 2 { bits |= Int(bytes[start + 2]) }
                text[end] = alphabet[bits >> 18]
                text[end + 1] = alphabet[bits >> 12 & 63]
                text[end + 2] = left > 1 ? alphabet[bits >> 6 & 63] : Self.padding
                text[end + 3] = left > 2 ? alphabet[bits & 63] : Self.padding
                (start, end) = (start + 3, end + 4)
            }
            return size
        }
    }

    package static func encode(text: String) -> String { Self.encode(Array(text.utf8)) }

    package static func decode(_ text: String) -> [UInt8]? {
        var digits = Array(text.utf8)[...]
        while digits.last == Self.padding, digits.count % 4 == 0 || digits.count % 4 == 3 { digits.removeLast() }
        return Self.decode(digits, values: Self.valuesOfBothAlphabets)
    }

    /// Reads only the standard alphabet. Padding must not be missing, but there may be too much of it.
    package static func decode(padded text: String) -> [UInt8]? {
        var digits = Array(text.utf8)[...]
        while digits.count > 1, digits.last == Self.padding { digits.removeLast() }
        guard text.utf8.count >= (digits.count + 3) / 4 * 4 else { return nil }
        return Self.decode(digits, values: Self.standardValues)
    }

    /// In the alphabet for URLs, without padding (RFC 7515, section 2).
    package static func encode(url bytes: [UInt8]) -> String {
        String(Self.encode(bytes).prefix { $0 != "=" }.map { $0 == "+" ? "-" : $0 == "/" ? "_" : $0 })
    }

    /// Reads only the alphabet for URLs, without padding.
    package static func decode(url text: Substring) -> [UInt8]? {
        text.utf8.contains { "+/=".utf8.contains($0) } ? nil : Self.decode(String(text))
    }

    private static func decode(_ digits: ArraySlice<UInt8>, values: [UInt8]) -> [UInt8]? {
        guard digits.count % 4 != 1 else { return nil }
        var seen: UInt8 = 0
        let bytes = digits.withUnsafeBufferPointer { digits in
            [UInt8](unsafeUninitializedCapacity: (digits.count + 3) / 4 * 3) { bytes, count in
                var (start, end) = (0, 0)
                while start < digits.count {
                    let left = digits.count - start
                    let (first, second) = (values[Int(digits[start])], values[Int(digits[start + 1])])
                    let third = left > 2 ? values[Int(digits[start + 2])] : 0
                    let fourth = left > 3 ? values[Int(digits[start + 3])] : 0
                    seen |= first | second | third | fourth
                    bytes[end] = first << 2 | second >> 4
                    bytes[end + 1] = second << 4 | third >> 2
                    bytes[end + 2] = third << 6 | fourth
                    (start, end) = (start + 4, end + 3)
                }
                count = digits.count * 3 / 4
            }
        }
        return seen < 64 ? bytes : nil
    }
}
