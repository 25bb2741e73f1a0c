/// Character classes and the escapes that stand for characters or sets of them.
extension RegularExpressionCompiler {
    /// What `\w` stands for.
    var wordCharacter: CharacterSet {
        if self.syntax == .xpath { return UnicodeClass.xpathWord }
        return self.flags.hasUnicodeClasses ? UnicodeClass.unicodeWord : UnicodeClass.asciiWord
    }

    /// An escape that stands for one character; nil, with nothing consumed, if it is none.
    mutating func singleEscape() -> Unicode.Scalar? {
        guard let letter = self.next else { return nil }
        let start = self.position
        self.position += 1
        let scalar: Unicode.Scalar?
        switch letter {
        case "n": scalar = "\n"
        case "r": scalar = "\r"
        case "t": scalar = "\t"
        case _ where self.syntax == .java: scalar = self.javaEscape(letter)
        default: scalar = #"\|.?*+(){}$-[]^/"',:;@#%&=<>!~_ "#.unicodeScalars.contains(letter) ? letter : nil
        }
        if scalar == nil { self.position = start }
        return scalar
    }

    private mutating func javaEscape(_ letter: Unicode.Scalar) -> Unicode.Scalar? {
        switch letter {
        case "f": return "\u{C}"
        case "a": return "\u{7}"
        case "e": return "\u{1B}"
        case "0":
            let count = self.next?.digit ?? 0 < 4 ? 3 : 2
            return self.code(radix: 8, digits: 1...count).flatMap { Unicode.Scalar($0) }
        case "x":
            guard self.skip("{") else { return self.code(radix: 16, digits: 2...2).flatMap { Unicode.Scalar($0) } }
            guard let code = self.code(radix: 16, digits: 1...8), self.skip("}") else { return nil }
            return Unicode.Scalar(code)
        case "u":
            guard let high = self.code(radix: 16, digits: 4...4) else { return nil }
            guard 0xD800...0xDBFF ~= high else { return Unicode.Scalar(high) }
            guard self.skip("\\"), self.skip("u"), let low = self.code(radix: 16, digits: 4...4), 0xDC00...0xDFFF ~= low
            else { return nil }
            return Unicode.Scalar(0x10000 + (high - 0xD800) << 10 + (low - 0xDC00))
        case "c":
            // Before anything but a letter, it is XPath's set of the characters of names.
            guard let control = self.next, control.isASCIILetter else { return nil }
            self.position += 1
            return Unicode.Scalar(control.value ^ 0x40)
        default: return letter.isASCIILetter || letter.digit != nil ? nil : letter
        }
    }

    /// A number of as many digits as there are, within bounds.
    private mutating func code(radix: Int, digits: ClosedRange<Int>) -> UInt32? {
        var (value, count): (UInt32, Int) = (0, 0)
        while count < digits.upperBound, let scalar = self.next, let digit = UInt32(String(scalar), radix: radix) {
            value = value * UInt32(radix) + digit
            count += 1
            self.position += 1
        }
        return digits.contains(count) ? value : nil
    }

    /// An escape that stands for a set, such as `\d` or `\p{…}`; in upper case it is the opposite.
    mutating func setEscape() -> CharacterSet? {
        guard let letter = self.next, letter.isASCIILetter else { return nil }
        self.position += 1
        let isUnicode = self.flags.hasUnicodeClasses
        let set: CharacterSet?
        switch (letter.folded, self.syntax) {
        case ("w", _): set = self.wordCharacter
        case ("d", _): set = UnicodeClass.posix("Digit", isUnicode: isUnicode || self.syntax == .xpath)
        case ("p", _): set = self.propertySet()
        case ("s", .java): set = UnicodeClass.posix("Space", isUnicode: isUnicode)
        case ("h", .java): set = UnicodeClass.horizontalSpace
        case ("v", .java): set = UnicodeClass.verticalSpace
        case ("s", .xpath): set = .property { $0 == " " || $0 == "\t" || $0 == "\n" || $0 == "\r" }
        case ("i", .xpath): set = .property { $0.properties.isAlphabetic || $0 == "_" || $0 == ":" }
        case ("c", .xpath):
            set = .property { scalar in
                scalar.properties.isAlphabetic || scalar.properties.generalCategory == .decimalNumber
                    || scalar == "_" || scalar == ":" || scalar == "-" || scalar == "." || scalar == "\u{B7}"
            }
        default: set = nil
        }
        return letter == letter.folded ? set : set.map { .negated($0) }
    }

    private mutating func propertySet() -> CharacterSet? {
        guard self.skip("{") else {
            guard self.syntax == .java, let letter = self.next else { return nil }
            self.position += 1
            return UnicodeClass.java(String(letter), self.flags)
        }
        guard let name = self.text(until: "}") else { return nil }
        if self.syntax == .java { return UnicodeClass.java(name, self.flags) }
        return UnicodeClass.xpath(name).map(self.flags.caseRule.widened)
    }

    /// What follows `[`, up to its `]`. Java nests classes and intersects them with `&&`; `-[` subtracts one.
    mutating func characterClass(depth: Int) -> CharacterSet? {
        guard depth < 8 else { return nil }
        let isJava = self.syntax == .java
        let isNegated = self.skip("^")
        var operands: [CharacterSet] = []
        var members: [CharacterSet] = []
        var subtracted: CharacterSet?
        while true {
            self.skipIgnored()
            guard let scalar = self.next else { return nil }
            let isFirst = members.isEmpty && operands.isEmpty
            if scalar == "]", !(isFirst && isJava) { break }
            if scalar == "-", self.scalar(after: 1) == "[", !isFirst {
                self.position += 2
                guard let other = self.characterClass(depth: depth + 1), isJava || self.next == "]" else { return nil }
                if self.next == "]" { subtracted = other } else { members += [.range("-", "-"), other] }
            } else if isJava, scalar == "&", self.scalar(after: 1) == "&" {
                self.position += 2
                if !members.isEmpty { operands.append(.union(members)) }
                members = []
            } else {
                let isNested = self.skip("[")
                guard isJava || !isNested,
                    let member = isNested ? self.characterClass(depth: depth + 1) : self.classMember()
                else { return nil }
                members.append(member)
            }
        }
        self.position += 1
        if !members.isEmpty { operands.append(.union(members)) }
        guard !operands.isEmpty else { return nil }
        var set = operands.count == 1 ? operands[0] : .intersection(operands)
        if isNegated { set = .negated(set) }
        return subtracted.map { .intersection([set, .negated($0)]) } ?? set
    }

    /// A character, a range of characters or an escape for a set.
    private mutating func classMember() -> CharacterSet? {
        guard let first = self.classCharacter() else { return self.setEscape() }
        self.skipIgnored()
        guard self.next == "-", let following = self.scalar(after: 1), following != "]", following != "[" else {
            return self.flags.caseRule.widened(.range(first, first))
        }
        self.position += 1
        self.skipIgnored()
        guard let last = self.classCharacter(), first <= last else { return nil }
        return self.flags.caseRule.widened(.range(first, last))
    }

    /// One character; nil after the backslash of an escape for a set.
    private mutating func classCharacter() -> Unicode.Scalar? {
        guard let scalar = self.next else { return nil }
        self.position += 1
        return scalar == "\\" ? self.singleEscape() : scalar
    }
}
