import Basics

/// Decodes the texts of a mail, which is never refused for its bytes.
enum MailCharset {
    /// Text that was converted to Unicode.
    struct Decoded {
        var text = ""
        /// False if the charset is unknown, or bytes were replaced.
        var isExact = true

        static func += (left: inout Decoded, right: Decoded) {
            left.text += right.text
            left.isExact = left.isExact && right.isExact
        }
    }

    /// Mail programs also write the characters of these under the label of the smaller encoding.
    private static let extensions = ["GB18030": "CP936", "BIG5": "BIG5-HKSCS", "EUC-JP": "EUC-JP-MS"]

    /// Without a known label, the text is UTF-8. So it is under `us-ascii`, which programs write when they know none.
    static func decode(_ bytes: [UInt8], label: String?) -> Decoded {
        let name = label.flatMap { EncodingLabel.exact($0) == "ASCII" ? "UTF-8" : EncodingLabel.asInBrowsers($0) }
        let declared = convert(bytes, declared: name)
        if declared.isExact { return Decoded(text: declared.text, isExact: name != nil || label?.isEmpty != false) }
        if name == "ISO-2022-JP" { return convert(shiftJIS(fromISO2022: bytes), declared: "CP932") }
        let extended = name.flatMap { extensions[$0] }.map { convert(bytes, larger: $0) }
        return extended.flatMap { $0.isExact ? $0 : nil } ?? declared
    }

    /// Bytes that are no character become U+FFFD.
    private static func convert(_ bytes: [UInt8], declared name: String?) -> Decoded {
        var decoder = try? TextDecoder(start: bytes, declared: name ?? "UTF-8")
        decoder?.replaces = true
        let text = (try? decoder?.decode(bytes, isLast: true)) ?? bytes
        return Decoded(text: String(decoding: text, as: UTF8.self), isExact: decoder?.hasReplaced == false)
    }

    private static func convert(_ bytes: [UInt8], larger name: String) -> Decoded {
        var (input, output) = (bytes[...], [UInt8]())
        let isExact = Iconv(from: name, to: "UTF-8")?.convert(&input, into: &output, isLast: true) == true
        return Decoded(text: String(decoding: output, as: UTF8.self), isExact: isExact)
    }

    /// iconv has Microsoft's Japanese characters, like circled digits and narrow katakana, only in Shift JIS.
    private static func shiftJIS(fromISO2022 bytes: [UInt8]) -> [UInt8] {
        enum Mode { case ascii, kanji, katakana }
        let escapes: [[UInt8]: Mode] = [
            Array("(B".utf8): .ascii, Array("(J".utf8): .ascii, Array("(I".utf8): .katakana,
            Array("$@".utf8): .kanji, Array("$B".utf8): .kanji,
        ]
        var (rest, mode, output) = (bytes[...], Mode.ascii, [UInt8]())
        let invalid: UInt8 = 0xFF
        while let byte = rest.popFirst() {
            if byte == 0x1B, let next = escapes[Array(rest.prefix(2))] {
                (mode, rest) = (next, rest.dropFirst(2))
            } else if byte == 0x0E || byte == 0x0F {
                mode = byte == 0x0E ? .katakana : .ascii
            } else if byte == 0x1B || byte > 0x7E {
                output.append(invalid)
            } else if mode == .ascii || byte <= 0x20 {
                output.append(byte)
            } else if mode == .katakana {
                output.append(byte < 0x60 ? byte | 0x80 : invalid)
            } else if let cell = rest.popFirst(), (0x21...0x7E).contains(cell) {
                let lead: UInt8 = (byte + 1) / 2 + (byte < 0x5F ? 0x70 : 0xB0)
                let offset: UInt8 = byte % 2 == 0 ? 0x7E : cell < 0x60 ? 0x1F : 0x20
                output += [lead, cell + offset]
            } else {
                output.append(invalid)
            }
        }
        return output
    }
}
