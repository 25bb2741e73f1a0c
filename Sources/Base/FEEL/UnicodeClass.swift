/// Classes of characters, by the names that `\p{…}` takes.
enum UnicodeClass {
    static let asciiWord = CharacterSet.property { $0.isASCIILetter || $0.digit != nil || $0 == "_" }
    static let unicodeWord = CharacterSet.union([
        .property { $0.properties.isAlphabetic || $0.properties.isJoinControl }, any(of: "M", "Nd", "Pc"),
    ])
    /// What Java's `\b` takes for a part of a word.
    static let boundaryWord = CharacterSet.union([asciiWord, any(of: "L", "Nd", "Mn")])
    /// XPath leaves punctuation out; the underscore is kept, as everyone expects of `\w`.
    static let xpathWord = CharacterSet.union([asciiWord, any(of: "L", "M", "N", "S")])
    static let horizontalSpace = CharacterSet.union([.property { $0 == "\t" || $0 == "\u{180E}" }, any(of: "Zs")])
    static let verticalSpace = CharacterSet.union([
        .range("\n", "\r"), .range("\u{85}", "\u{85}"), .range("\u{2028}", "\u{2029}"),
    ])

    /// A general category, or a block after `Is`.
    static func xpath(_ name: String) -> CharacterSet? {
        guard let block = UnicodeClass.blocks[name] else { return UnicodeClass.category(name) }
        return .property { block.contains($0.value) }
    }

    /// A general category, a POSIX class, a block after `In`, or a script or property after `Is`.
    static func java(_ name: String, _ flags: RegularExpression.Flags) -> CharacterSet? {
        let parts = name.split(separator: "=", maxSplits: 1).map(String.init)
        if parts.count == 2 {
            switch parts[0].lowercased() {
            case "sc", "script": return UnicodeClass.script(parts[1])
            case "blk", "block": return UnicodeClass.block(parts[1])
            case "gc", "general_category": return UnicodeClass.category(parts[1]).flatMap { _ in java(parts[1], flags) }
            default: return nil
            }
        }
        if name.hasPrefix("In") { return UnicodeClass.block(String(name.dropFirst(2))) }
        let isProperty = name.hasPrefix("Is") || name.hasPrefix("java")
        let bare = isProperty ? String(name.dropFirst(name.hasPrefix("Is") ? 2 : 4)) : name
        let isUnicode = isProperty || flags.hasUnicodeClasses
        if flags.isCaseInsensitive {
            if ["Lu", "Ll", "Lt"].contains(bare) { return UnicodeClass.any(of: "Lu", "Ll", "Lt") }
            if ["lower", "upper", "lowercase", "uppercase"].contains(UnicodeClass.key(bare)) {
                return isUnicode ? .property { $0.properties.isCased } : .property { $0.isASCIILetter }
            }
        }
        if let set = UnicodeClass.category(bare) ?? UnicodeClass.posix(bare, isUnicode: isUnicode) { return set }
        return isProperty ? UnicodeClass.property(bare) ?? UnicodeClass.script(bare) : nil
    }

    static func posix(_ name: String, isUnicode: Bool) -> CharacterSet? {
        guard isUnicode else {
            return UnicodeClass.posixRanges[name].map { ranges in .union(ranges.map { .range($0.0, $0.1) }) }
        }
        return switch name {
        case "Lower": .property { $0.properties.isLowercase }
        case "Upper": .property { $0.properties.isUppercase }
        case "Alpha": .property { $0.properties.isAlphabetic }
        case "Digit": .property { $0.properties.generalCategory == .decimalNumber }
        case "Alnum": .property { $0.properties.isAlphabetic || $0.properties.generalCategory == .decimalNumber }
        case "Punct": UnicodeClass.any(of: "P")
        case "Graph": .negated(UnicodeClass.any(of: "Z", "Cc", "Cn"))
        case "Print": .negated(UnicodeClass.any(of: "Zl", "Zp", "Cc", "Cn"))
        case "Blank": .union([.range("\t", "\t"), UnicodeClass.any(of: "Zs")])
        case "Cntrl": UnicodeClass.any(of: "Cc")
        case "XDigit": .property { $0.properties.isHexDigit || $0.properties.generalCategory == .decimalNumber }
        case "Space": .property { $0.properties.isWhitespace }
        default: UnicodeClass.posix(name, isUnicode: false)
        }
    }

    private static func property(_ name: String) -> CharacterSet? {
        switch UnicodeClass.key(name) {
        case "alphabetic": UnicodeClass.posix("Alpha", isUnicode: true)
        case "lowercase": UnicodeClass.posix("Lower", isUnicode: true)
        case "uppercase": UnicodeClass.posix("Upper", isUnicode: true)
        case "whitespace": UnicodeClass.posix("Space", isUnicode: true)
        case "hexdigit": UnicodeClass.posix("XDigit", isUnicode: true)
        case "ideographic": .property { $0.properties.isIdeographic }
        case "letter": UnicodeClass.any(of: "L")
        case "letterordigit": UnicodeClass.any(of: "L", "Nd")
        case "titlecase": UnicodeClass.any(of: "Lt")
        case "punctuation": UnicodeClass.any(of: "P")
        case "control", "isocontrol": UnicodeClass.any(of: "Cc")
        case "assigned": .negated(UnicodeClass.any(of: "Cn"))
        case "word": UnicodeClass.unicodeWord
        default: nil
        }
    }

    /// A name without what may differ between its spellings.
    private static func key(_ name: String) -> String { name.lowercased().filter { !" _-".contains($0) } }

    private static func category(_ name: String) -> CharacterSet? {
        UnicodeClass.categories[name] == nil ? nil : UnicodeClass.any(of: name)
    }

    private static func any(of names: String...) -> CharacterSet {
        let categories = names.flatMap { UnicodeClass.categories[$0] ?? [] }
        return .property { categories.contains($0.properties.generalCategory) }
    }

    private static func block(_ name: String) -> CharacterSet? {
        let key = "is" + UnicodeClass.key(name)
        return UnicodeClass.blocks.keys.sorted().first { UnicodeClass.key($0) == key }.flatMap(UnicodeClass.xpath)
    }

    private static func script(_ name: String) -> CharacterSet? {
        guard let ranges = UnicodeClass.scripts[name.lowercased()] else { return nil }
        return .property { scalar in
            ranges.contains { $0.contains(scalar.value) } && scalar.properties.generalCategory != .unassigned
        }
    }

    private static let posixRanges: [String: [(Unicode.Scalar, Unicode.Scalar)]] = [
        "Lower": [("a", "z")], "Upper": [("A", "Z")], "Alpha": [("a", "z"), ("A", "Z")], "Digit": [("0", "9")],
        "Alnum": [("a", "z"), ("A", "Z"), ("0", "9")], "Punct": [("!", "/"), (":", "@"), ("[", "`"), ("{", "~")],
        "Graph": [("!", "~")], "Print": [(" ", "~")], "Blank": [(" ", " "), ("\t", "\t")],
        "Cntrl": [("\0", "\u{1F}"), ("\u{7F}", "\u{7F}")], "XDigit": [("0", "9"), ("a", "f"), ("A", "F")],
        "Space": [(" ", " "), ("\t", "\r")], "ASCII": [("\0", "\u{7F}")],
    ]

    private static let blocks: [String: ClosedRange<UInt32>] = [
        "IsBasicLatin": 0x0000...0x007F, "IsLatin-1Supplement": 0x0080...0x00FF,
        "IsLatinExtended-A": 0x0100...0x017F, "IsLatinExtended-B": 0x0180...0x024F,
        "IsGreek": 0x0370...0x03FF, "IsGreekandCoptic": 0x0370...0x03FF, "IsCyrillic": 0x0400...0x04FF,
        "IsHebrew": 0x0590...0x05FF, "IsArabic": 0x0600...0x06FF, "IsGeneralPunctuation": 0x2000...0x206F,
        "IsCurrencySymbols": 0x20A0...0x20CF, "IsHiragana": 0x3040...0x309F, "IsKatakana": 0x30A0...0x30FF,
        "IsCombiningDiacriticalMarks": 0x0300...0x036F, "IsLatinExtendedAdditional": 0x1E00...0x1EFF,
        "IsCJKUnifiedIdeographs": 0x4E00...0x9FFF, "IsEmoticons": 0x1F600...0x1F64F,
    ]

    /// As of Unicode 13. A range may span code points that are not assigned.
    private static let scripts: [String: [ClosedRange<UInt32>]] = [
        "arabic": [
            0x600...0x604, 0x606...0x60B, 0x60D...0x61A, 0x61C...0x61E, 0x620...0x63F, 0x641...0x64A, 0x656...0x66F,
            0x671...0x6DC, 0x6DE...0x6FF, 0x750...0x77F, 0x8A0...0x8E1, 0x8E3...0x8FF, 0xFB50...0xFD3D, 0xFD50...0xFDFD,
            0xFE70...0xFEFC, 0x10E60...0x10E7E, 0x1EE00...0x1EEF1,
        ],
        "armenian": [
            0x531...0x58F, 0xFB13...0xFB17,
        ],
        "cyrillic": [
            0x400...0x484, 0x487...0x52F, 0x1C80...0x1C88, 0x1D2B...0x1D2B, 0x1D78...0x1D78, 0x2DE0...0x2DFF,
            0xA640...0xA69F, 0xFE2E...0xFE2F,
        ],
        "devanagari": [
            0x900...0x950, 0x955...0x963, 0x966...0x97F, 0xA8E0...0xA8FF,
        ],
        "georgian": [
            0x10A0...0x10FA, 0x10FC...0x10FF, 0x1C90...0x1CBF, 0x2D00...0x2D2D,
        ],
        "greek": [
            0x370...0x373, 0x375...0x37D, 0x37F...0x384, 0x386...0x386, 0x388...0x3E1, 0x3F0...0x3FF, 0x1D26...0x1D2A,
            0x1D5D...0x1D61, 0x1D66...0x1D6A, 0x1DBF...0x1DBF, 0x1F00...0x1FFE, 0x2126...0x2126, 0xAB65...0xAB65,
            0x10140...0x1018E, 0x101A0...0x101A0, 0x1D200...0x1D245,
        ],
        "han": [
            0x2E80...0x2FD5, 0x3005...0x3005, 0x3007...0x3007, 0x3021...0x3029, 0x3038...0x303B, 0x3400...0x4DBF,
            0x4E00...0x9FFC, 0xF900...0xFAD9, 0x16FF0...0x16FF1, 0x20000...0x2EBE0, 0x2F800...0x2FA1D,
            0x30000...0x3134A,
        ],
        "hangul": [
            0x1100...0x11FF, 0x302E...0x302F, 0x3131...0x318E, 0x3200...0x321E, 0x3260...0x327E, 0xA960...0xA97C,
            0xAC00...0xD7FB, 0xFFA0...0xFFDC,
        ],
        "hebrew": [
            0x591...0x5F4, 0xFB1D...0xFB4F,
        ],
        "hiragana": [
            0x3041...0x3096, 0x309D...0x309F, 0x1B001...0x1B152, 0x1F200...0x1F200,
        ],
        "katakana": [
            0x30A1...0x30FA, 0x30FD...0x30FF, 0x31F0...0x31FF, 0x32D0...0x32FE, 0x3300...0x3357, 0xFF66...0xFF6F,
            0xFF71...0xFF9D, 0x1B000...0x1B000, 0x1B164...0x1B167,
        ],
        "latin": [
            0x41...0x5A, 0x61...0x7A, 0xAA...0xAA, 0xBA...0xBA, 0xC0...0xD6, 0xD8...0xF6, 0xF8...0x2B8, 0x2E0...0x2E4,
            0x1D00...0x1D25, 0x1D2C...0x1D5C, 0x1D62...0x1D65, 0x1D6B...0x1D77, 0x1D79...0x1DBE, 0x1E00...0x1EFF,
            0x2071...0x2071, 0x207F...0x207F, 0x2090...0x209C, 0x212A...0x212B, 0x2132...0x2132, 0x214E...0x214E,
            0x2160...0x2188, 0x2C60...0x2C7F, 0xA722...0xA787, 0xA78B...0xA7FF, 0xAB30...0xAB5A, 0xAB5C...0xAB64,
            0xAB66...0xAB69, 0xFB00...0xFB06, 0xFF21...0xFF3A, 0xFF41...0xFF5A,
        ],
        "thai": [
            0xE01...0xE3A, 0xE40...0xE5B,
        ],
    ]

    private static let categories: [String: [Unicode.GeneralCategory]] = {
        let single: [String: Unicode.GeneralCategory] = [
            "Lu": .uppercaseLetter, "Ll": .lowercaseLetter, "Lt": .titlecaseLetter, "Lm": .modifierLetter,
            "Lo": .otherLetter, "Mn": .nonspacingMark, "Mc": .spacingMark, "Me": .enclosingMark, "Nd": .decimalNumber,
            "Nl": .letterNumber, "No": .otherNumber, "Pc": .connectorPunctuation, "Pd": .dashPunctuation,
            "Ps": .openPunctuation, "Pe": .closePunctuation, "Pi": .initialPunctuation, "Pf": .finalPunctuation,
            "Po": .otherPunctuation, "Sm": .mathSymbol, "Sc": .currencySymbol, "Sk": .modifierSymbol,
            "So": .otherSymbol, "Zs": .spaceSeparator, "Zl": .lineSeparator, "Zp": .paragraphSeparator,
            "Cc": .control, "Cf": .format, "Co": .privateUse, "Cn": .unassigned,
        ]
        var result: [String: [Unicode.GeneralCategory]] = [:]
        for name in single.keys.sorted() {
            guard let category = single[name] else { continue }
            result[name] = [category]
            result[String(name.prefix(1)), default: []].append(category)
        }
        return result
    }()
}
