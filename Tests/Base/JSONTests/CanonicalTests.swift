import JSON
import Testing

struct CanonicalTests {
    @Test(arguments: [
        ("1", "1"), ("1.0", "1"), ("1.50", "1.5"), ("-0", "0"), ("-0.0e5", "0"), ("15e-1", "1.5"), ("1E+2", "100"),
        ("0.00001", "0.00001"), ("0.0000010", "0.000001"), ("0.0000001", "1e-7"),
        ("1e33", "1" + String(repeating: "0", count: 33)),
        ("1e34", "1e34"), ("12e40", "1.2e41"), ("-1.250E-9", "-1.25e-9"),
        ("9223372036854775808", "9223372036854775808"),
        ("12345678901234567890123456789012345678", "12345678901234567890123456789012345678"),
        ("100.10", "100.1"), ("0.1", "0.1"),
    ])
    func `of all spellings of a number there is one`(text: String, expected: String) throws {
        #expect(CanonicalJSON.number(text) == expected)
        #expect(CanonicalJSON.text(Array(text.utf8)[...]) == Array(expected.utf8))
        #expect(CanonicalJSON.number(expected) == expected)
        #expect(Double(expected) == Double(text))
    }

    @Test(arguments: [
        (#""K\u00f6ln""#, #""Köln""#), (#""a\/b""#, #""a/b""#), (#""\u0041\u000a""#, #""A\n""#), ("true", "true"),
        (#"{ "b" : [ 1.0 , null ],  "a":{} }"#, #"{"b":[1,null],"a":{}}"#), (#""\ud83d\ude00""#, #""😀""#),
        (#"{"e":1e0,"x":"1e0 -0 1.0"}"#, #"{"e":1,"x":"1e0 -0 1.0"}"#), (#"[true,false,-5]"#, #"[true,false,-5]"#),
    ])
    func `values have one text however they are written`(text: String, expected: String) throws {
        #expect(CanonicalJSON.text(Array(text.utf8)[...]) == Array(expected.utf8))
        #expect(CanonicalJSON.checkedText(Array(text.utf8)) == Array(expected.utf8))
        #expect(CanonicalJSON.text(Array(expected.utf8)[...]) == Array(expected.utf8))
    }

    @Test(arguments: [
        ("100", "100"), ("100.00", "100.0"), ("1.0E7", "10000000.0"), ("1e2", "100.0"), ("-0.0", "0.0"), ("-0", "0"),
        ("1.50", "1.5"), ("1e34", "1e34"), (#"{"a": [1.0, 2], "b": "3.00"}"#, #"{"a":[1.0,2],"b":"3.00"}"#),
    ])
    func `a variable keeps its point and its value`(text: String, expected: String) {
        let kept = CanonicalJSON.textKeepingPoints(Array(text.utf8)[...])

        #expect(kept == Array(expected.utf8))
        #expect(CanonicalJSON.areEqual(kept, CanonicalJSON.text(Array(text.utf8)[...])))
    }

    @Test(arguments: [("1", "1.5"), ("1.0", "10"), (#""1""#, #""1.0""#), ("[1.0,2]", "[1,3]")])
    func `other values stay different`(left: String, right: String) {
        #expect(!CanonicalJSON.areEqual(Array(left.utf8), Array(right.utf8)))
    }

    @Test(arguments: UInt64(1)...20) func `the text of any value reads as the same value and is its own canonical text`(
        seed: UInt64
    ) throws {
        // given
        var state = seed
        func next(_ count: UInt64) -> UInt64 {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return (state >> 33) % count
        }
        func value(_ depth: Int) -> String {
            switch next(depth > 3 ? 4 : 6) {
            case 0: return ["null", "true", " false "][Int(next(3))]
            case 1: return ["1", "-0.50", "1e5", "0.1E-3", "12345678901234567890", "-7.0"][Int(next(6))]
            case 2, 3:
                return ["\"\"", "\"a \\u00e4\"", "\"\\n1.0\\/\"", "\"{\\\"x\\\": 1.0}\"", "\"\\\\\""][Int(next(5))]
            case 4: return "[" + (0..<next(4)).map { _ in value(depth + 1) }.joined(separator: " , ") + " ]"
            default:
                return "{" + (0..<next(4)).map { "\"k\($0)\" : \(value(depth + 1))" }.joined(separator: ",\n") + "}"
            }
        }
        let text = Array(value(0).utf8)

        // when
        let canonical = CanonicalJSON.text(text[...])

        // then
        #expect(CanonicalJSON.text(canonical[...]) == canonical)
        #expect(CanonicalJSON.checkedText(text) == canonical)
        #expect(CanonicalJSON.sorted(canonical) == CanonicalJSON.sorted(text))
    }

    @Test func `members keep their order unless they are asked for sorted`() {
        let text = Array(#"{"b":1,"a":{"d":[{"f":1,"e":2}],"c":3}}"#.utf8)

        #expect(CanonicalJSON.text(text[...]) == text)
        #expect(CanonicalJSON.sorted(text) == Array(#"{"a":{"c":3,"d":[{"e":2,"f":1}]},"b":1}"#.utf8))
    }

    @Test(arguments: ["", "Köln", "{", "[1,]", "01"]) func `what is no JSON has no canonical text`(text: String) {
        #expect(CanonicalJSON.checkedText(Array(text.utf8)) == nil)
        #expect(CanonicalJSON.sorted(Array(text.utf8)) == Array(text.utf8))
    }
}
