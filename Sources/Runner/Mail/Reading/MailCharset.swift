import CJobs
import Foundation
import Glibc

/// Converts text as mail programs and browsers do. Their names for charsets mostly stand for Microsoft's larger ones.
enum MailCharset {
    /// Text that was converted to Unicode.
    struct Decoded {
        var text = ""
        /// False if the charset was guessed, or bytes were replaced.
        var isExact = true

        static func += (left: inout Decoded, right: Decoded) {
            left.text += right.text
            left.isExact = left.isExact && right.isExact
        }
    }

    /// For each label, the names that iconv has for the charsets to try.
    private static let charsets: [String: [String]] = {
        let groups = [
            "CP1252": "ascii us-ascii ansi_x3.4-1968 iso-8859-1 iso8859-1 iso88591 latin1 latin-1 l1 cp819",
            "CP1254": "iso-8859-9 iso8859-9 latin5",
            "CP874": "tis-620 iso-8859-11 iso8859-11 windows-874 dos-874",
            "CP932": "shift-jis sjis ms-kanji csshiftjis windows-31j ms932",
            "CP949": "euc-kr euckr cseuckr ks-c-5601-1987 ks-c-5601-1989 ksc5601 ksc-5601 korean windows-949",
            "GB18030 CP936": "gb2312 gb-2312 gb-2312-80 csgb2312 euc-cn chinese gbk cp936 windows-936",
            "BIG5 BIG5-HKSCS": "big5 csbig5 cn-big5 cp950",
            "EUC-JP EUC-JP-MS": "euc-jp eucjp cp51932",
            "ISO-2022-JP": "iso-2022-jp csiso2022jp cp50220 cp50221",
            "ISO-8859-6": "iso-8859-6-i iso-8859-6-e",
            "ISO-8859-8": "iso-8859-8-i iso-8859-8-e",
            "MACINTOSH": "mac-roman macroman",
            "UTF-7": "unicode-1-1-utf-7",
            "UTF-8": "utf-8 utf8 unicode-1-1-utf-8",
            "UTF-16LE": "unicode",
        ]
        let pairs = groups.flatMap { names, labels in
            labels.split(separator: " ").map { (key(String($0)), names.split(separator: " ").map { String($0) }) }
        }
        return Dictionary(uniqueKeysWithValues: pairs)
    }()

    private static func key(_ label: String) -> String {
        let name = label.lowercased().trimmingCharacters(in: .whitespaces).replacing("_", with: "-")
        return name.hasPrefix("x-") ? String(name.dropFirst(2)) : name
    }

    /// A charset that is missing, unknown or wrong is taken as UTF-8 or Windows-1252, whichever fits.
    static func decode(_ bytes: [UInt8], label: String?) -> Decoded {
        let label = label.map(key) ?? ""
        let isName = !label.isEmpty && label.allSatisfy { $0.isLetter || $0.isNumber || "-.".contains($0) }
        let names = charsets[label] ?? (isName ? [label] : [])
        let unicode = String(
            validating: bytes.dropFirst(bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0),
            as: UTF8.self
        )
        // Programs that know nothing of charsets label UTF-8 as ASCII or Latin-1.
        if let unicode, names.isEmpty || names == ["UTF-8"] || names == ["CP1252"] { return Decoded(text: unicode) }
        var results = names.compactMap { convert(bytes, from: $0) }
        if names == ["ISO-2022-JP"], results.first?.isExact != true,
            let microsoft = convert(shiftJIS(fromISO2022: bytes), from: "CP932")
        {
            results.insert(microsoft, at: 0)
        }
        if let exact = results.first(where: \.isExact) { return exact }
        if let unicode, results.isEmpty || !bytes.allSatisfy({ $0 < 128 }) {
            return Decoded(text: unicode, isExact: false)
        }
        if let damaged = results.first,
            names != ["UTF-8"] || damaged.text.unicodeScalars.contains(where: { !$0.isASCII && $0 != "\u{FFFD}" })
        {
            return damaged
        }
        let guess = convert(bytes, from: "CP1252")?.text ?? String(decoding: bytes, as: UTF8.self)
        return Decoded(text: guess, isExact: false)
    }

    /// Bytes that are no character become U+FFFD. Nil if iconv does not know the charset.
    private static func convert(_ bytes: [UInt8], from name: String) -> Decoded? {
        guard let converter = iconv_open("UTF-8", name), Int(bitPattern: converter) != -1 else { return nil }
        defer { iconv_close(converter) }
        var (input, buffer) = (bytes, [UInt8](repeating: 0, count: 4_096))
        var (output, left, isExact) = ([UInt8](), bytes.count, true)
        input.withUnsafeMutableBytes { input in
            var source = input.baseAddress?.assumingMemoryBound(to: CChar.self)
            var isFlushed = false
            while !isFlushed {
                isFlushed = left == 0
                let isInvalid = buffer.withUnsafeMutableBytes { buffer in
                    var (target, room) = (buffer.baseAddress?.assumingMemoryBound(to: CChar.self), buffer.count)
                    let result =
                        isFlushed
                        ? iconv(converter, nil, nil, &target, &room) : iconv(converter, &source, &left, &target, &room)
                    let isInvalid = result < 0 && errno != E2BIG
                    output += buffer.dropLast(room)
                    return isInvalid
                }
                guard isInvalid else { continue }
                output += "\u{FFFD}".utf8
                isExact = false
                if left > 0 { (source, left) = (source.map { $0 + 1 }, left - 1) }
            }
        }
        let start = output.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0
        return Decoded(text: String(decoding: output[start...], as: UTF8.self), isExact: isExact)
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
