import FEEL
import Testing

struct RegularExpressionTests {
    /// The text with each match in angle brackets.
    private func marked(
        _ pattern: String,
        _ text: String,
        as replacement: String = "<$0>",
        flags: String = "",
        _ dialect: FEELDialect = .camunda
    ) throws -> FEELValue {
        var environment = FEELEnvironment(stepLimit: 100_000)
        environment.dialect = dialect
        let scope = FEELContext(zip(["t", "p", "r", "f"], [text, pattern, replacement, flags].map(FEELValue.string)))
        return try value("replace(t, p, r, f)", scope, environment)
    }

    @Test(arguments: [
        ("(?i)^urgent", "URGENT: roof", "<URGENT>: roof"), ("a(?i:b)c", "aBc aBC", "<aBc> aBC"),
        ("(?i)ä", "äÄ", "<ä>Ä"), ("(?iu)ä", "äÄ", "<ä><Ä>"), ("((?i)a)a", "Aa AA", "<Aa> AA"),
        ("(?i)a(?-i)a", "Aa AA", "<Aa> AA"), ("(?s)a.b", "a\nb", "<a\nb>"), ("(?m)^.$", "a\r\nb", "<a>\r\n<b>"),
        ("(?x) a + # many\n b", "aab", "<aab>"), (#"\w+"#, "Müller", "<M>ü<ller>"), (#"(?U)\w+"#, "Müller", "<Müller>"),
        (#"\d+(?= EUR)"#, "5 USD 17 EUR", "5 USD <17> EUR"), ("a(?!b)", "ab ac", "ab <a>c"),
        (#"(?<=\$)\d+"#, "4 $25", "4 $<25>"), ("(?<!a|bc)d", "ad bcd cd", "ad bcd c<d>"),
        (#"^(?=.*\d)(?=.*[a-z]).{4,}$"#, "ab1c", "<ab1c>"), (#"(?<=(?<!a)b{1,2})c"#, "abc bbc", "abc bb<c>"),
        ("a++a", "aaa", "aaa"), ("(?>a|ab)c", "abc ac", "abc <ac>"), (#"(?<q>['"]).*?\k<q>"#, "'a\"b'", "<'a\"b'>"),
        (#"(a)?b\1"#, "b", "b"), (#"\Qa.b\E+"#, "a.bb axb", "<a.bb> axb"), ("a$", "a\n", "<a>\n"),
        (#"a\z"#, "a\n", "a\n"), (#"\Aa|b\Z"#, "aabb", "<a>ab<b>"), (#"\Ga"#, "aaba", "<a><a>ba"),
        (#"\R"#, "a\r\nb", "a<\r\n>b"), (#"\x41\u00e4\0101\x{1F600}\cI"#, "AäA😀\t", "<AäA😀\t>"),
        ("[a-z&&[^aeiou]]+", "street", "<str>ee<t>"), ("[a[0-9]]+", "a1b", "<a1>b"), ("[]a]}", "]}", "<]}>"),
        (#"\p{Alpha}+\p{Punct}"#, "äab!", "ä<ab!>"), (#"\p{IsCyrillic}+\h\pL"#, "да x", "<да x>"),
        (#"\p{InCombiningDiacriticalMarks}"#, "e\u{301}", "e<\u{301}>"), (#"\bin\b"#, "$in tin", "$<in> tin"),
        ("^.{1,2000}$", "abc", "<abc>"),
    ])
    func `patterns match as in Java`(pattern: String, text: String, expected: String) throws {
        #expect(try self.marked(pattern, text) == .string(expected))
    }

    @Test func `a replacement names groups and escapes characters`() throws {
        let pattern = "(?<year>[0-9]+)-(?<month>[0-9]+)"

        #expect(try self.marked(pattern, "2031-05", as: #"${month}\/${year}\$$2"#) == .string("05/2031$05"))
        #expect(try self.marked(pattern, "2031-05", as: "${day}") == .null)
    }

    @Test(arguments: [("$0", "a$0b"), ("$", "a$b"), (#"\"#, #"a\b"#), (#"\$1"#, #"a\$1b"#)])
    func `the flag q makes the replacement literal too`(replacement: String, expected: String) throws {
        #expect(try self.marked(".", "a.b", as: replacement, flags: "q", .camunda) == .string(expected))
        #expect(try self.marked(".", "a.b", as: replacement, flags: "q", .standard) == .string(expected))
    }

    @Test(arguments: [
        ("[a-z-[aeiou]]+", "street", "<str>ee<t>"), (#"\i\c*"#, "1a-b", "1<a-b>"), (#"\p{IsBasicLatin}"#, "aä", "<a>ä"),
    ])
    func `the forms of XPath work in both dialects`(pattern: String, text: String, expected: String) throws {
        #expect(try self.marked(pattern, text, .camunda) == .string(expected))
        #expect(try self.marked(pattern, text, .standard) == .string(expected))
    }

    @Test func `the standard dialect has XPath's meanings`() throws {
        #expect(try self.marked(#"\w+$"#, "Müller", .standard) == .string("<Müller>"))
        #expect(try self.marked("a$", "a\n", .standard) == .string("a\n"))
        #expect(try self.marked("(?i)a", "a", .standard) == .null)
    }

    @Test(arguments: [
        "(?<1a>x)", "(?<a>x)(?<a>y)", #"\k<a>"#, "(?z)", "(?i", "(?i)*", #"\x4"#, #"\x{110000}"#, #"\p{Nothing}"#,
        "[a&&",
        #"\08"#, #"\uD800"#, "(?<",
    ])
    func `malformed patterns are null`(pattern: String) throws {
        #expect(try self.marked(pattern, "a") == .null)
    }

    @Test(arguments: ["(?=(a+)+b)", "(?<=(a|aa)+b)", "(?!(a*)*b)c", "(?>(a+)+b)"])
    func `looking around counts against the limit`(pattern: String) {
        #expect(throws: FEELEvaluationError.stepLimitExceeded(100_000)) {
            try self.marked(pattern, String(repeating: "a", count: 60))
        }
    }

    @Test func `random patterns give a text or null`() {
        let groups = "( ) (?= (?! (?<= (?<! (?> (?<n> (?x) (?i: "
        let parts = (groups + #"[ ] [^ && -[ | * + ? {2} { \ \Q \E \1 \k<n> \p{ \x \R \b ^ $ a b #"#)
            .split(separator: " ")
        var state: UInt64 = 18
        func next(_ bound: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % bound
        }
        var valid = 0
        for _ in 0..<5_000 {
            let pattern = (0...next(7)).map { _ in parts[next(parts.count)] }.joined()
            if case .string = try? self.marked(pattern, "ab\r\nba") { valid += 1 }
        }

        #expect(100..<4_900 ~= valid)
    }
}
