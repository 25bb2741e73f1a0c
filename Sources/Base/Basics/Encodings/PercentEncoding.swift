/// Bytes as `%XX` (RFC 3986, section 2.1).
package enum PercentEncoding {
    /// `%2F` for a slash.
    package static func escape(_ byte: UInt8) -> String {
        (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
    }

    /// Encodes every byte but the ASCII characters that `isKept` accepts.
    package static func encode(_ text: String, keeping isKept: (UInt8) -> Bool) -> String {
        if text.utf8.allSatisfy(isKept) { return text }
        var bytes: [UInt8] = []
        for byte in text.utf8 {
            if isKept(byte) {
                bytes.append(byte)
            } else {
                bytes += [0x25, Self.digit(byte >> 4), Self.digit(byte & 15)]
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Unlike Foundation's, it never fails: a lone `%` stays, and what is not UTF-8 becomes U+FFFD.
    package static func decode(_ text: Substring.UTF8View) -> String {
        guard text.contains(UInt8(ascii: "%")) else { return String(decoding: text, as: UTF8.self) }
        return String(decoding: Self.decode(bytes: Array(text)), as: UTF8.self)
    }

    /// Replaces each `sign` and two hexadecimal digits with their byte. Mail has `=` as a sign too.
    package static func decode(bytes: [UInt8], sign: UInt8 = UInt8(ascii: "%")) -> [UInt8] {
        var (rest, output) = (bytes[...], [UInt8]())
        while let byte = rest.popFirst() {
            let digits = byte == sign ? rest.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue } : []
            output.append(digits.count == 2 ? UInt8(digits[0] * 16 + digits[1]) : byte)
            if digits.count == 2 { rest = rest.dropFirst(2) }
        }
        return output
    }

    private static func digit(_ value: UInt8) -> UInt8 { value + (value < 10 ? 0x30 : 0x37) }
}

extension String {
    /// Percent-encodes everything except the unreserved characters of a URL.
    package var percentEncoded: String {
        PercentEncoding.encode(self) { byte in
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~": true
            default: false
            }
        }
    }
}
