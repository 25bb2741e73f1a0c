/// The names that data and people give to encodings.
package enum EncodingLabel {
    /// For the labels that iconv does not know, by `key`.
    private static let aliases = table([
        "UTF-8": "utf8 unicode11utf8 cp65001", "UTF-16LE": "utf16 utf16le unicode ucs2 iso10646ucs2",
        "UTF-16BE": "utf16be", "UTF-7": "unicode11utf7",
        "ASCII": "646 iso646us usascii", "ISO-8859-6": "iso88596i iso88596e", "ISO-8859-8": "iso88598i iso88598e",
        "ISO-8859-15": "l9", "MACINTOSH": "macroman", "CP858": "ibm00858", "CP874": "tis620 iso885911 dos874",
        "ISO-2022-JP": "cp50220 cp50221 csiso2022jp", "EUC-JP": "cp51932",
    ])

    /// Browsers read these labels as larger encodings, because that is what programs write under them.
    private static let supersets = table([
        "CP1252": "ascii usascii ansix341968 iso88591 latin1 l1 cp819 ibm819", "CP1254": "iso88599 latin5 l5",
        "CP932": "shiftjis sjis mskanji csshiftjis windows31j ms932",
        "CP949": "euckr cseuckr ksc56011987 ksc56011989 ksc5601 korean",
        "GB18030": "gb2312 gb231280 csgb2312 euccn chinese gbk cp936 windows936", "BIG5": "csbig5 cnbig5",
    ])

    private static func table(_ groups: [String: String]) -> [String: String] {
        let pairs = groups.flatMap { name, keys in keys.split(separator: " ").map { (String($0), name) } }
        return Dictionary(uniqueKeysWithValues: pairs)
    }

    /// Case, separators and the prefix `x` do not count: `x-cp1250` and `CP_1250` are one.
    private static func key(_ label: String) -> String {
        String(label.lowercased().filter { $0.isLetter || $0.isNumber }.trimmingPrefix("x"))
    }

    /// The name that iconv has for exactly this encoding; nil if it has none.
    package static func exact(_ label: String) -> String? {
        let key = key(label)
        if let alias = aliases[key] { return alias }
        let page = key.trimmingPrefix("windows")
        let names = page.count < key.count && Int(page) != nil ? ["CP\(page)"] : [label, key]
        return names.first { Iconv(from: $0, to: "UTF-8") != nil }?.uppercased()
    }

    /// The same for the encoding that browsers read under this label.
    package static func asInBrowsers(_ label: String) -> String? { supersets[key(label)] ?? exact(label) }

    /// The encoding that a byte order mark stands for.
    package static func ofMark(in start: [UInt8]) -> String? {
        let marks: [(name: String, bytes: [UInt8])] = [
            ("UTF-8", TextDecoder.byteOrderMark), ("UTF-32LE", [0xFF, 0xFE, 0, 0]), ("UTF-32BE", [0, 0, 0xFE, 0xFF]),
            ("UTF-16LE", [0xFF, 0xFE]), ("UTF-16BE", [0xFE, 0xFF]),
        ]
        return marks.first { start.starts(with: $0.bytes) }?.name
    }

    /// What XML without a byte order mark says of its encoding (XML 1.0, appendix F).
    package static func ofXML(_ start: [UInt8]) -> String? {
        if start.starts(with: [UInt8(ascii: "<"), 0]) { return "UTF-16LE" }
        if start.starts(with: [0, UInt8(ascii: "<")]) { return "UTF-16BE" }
        guard start.starts(with: "<?xml".utf8) else { return nil }
        let declaration = String(decoding: start.prefix(256).prefix { $0 != UInt8(ascii: ">") }, as: UTF8.self)
        let label = value(of: "encoding", in: declaration)
        // Tools declare UTF-16 in text that is then saved as UTF-8. In UTF-16, these bytes would be no declaration.
        return label.flatMap(exact)?.hasPrefix("UTF-16") == true ? "UTF-8" : label
    }

    /// The value of a parameter like `charset=utf-8` or `encoding="utf-8"`.
    package static func value(of name: String, in text: String) -> String? {
        let words = text.split { $0.isWhitespace || ";=\"'".contains($0) }
        return words.drop { $0.lowercased() != name }.dropFirst().first.map { String($0) }
    }
}
