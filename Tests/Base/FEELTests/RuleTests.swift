import Forms
import JSON
import Testing

@Suite struct RuleTests {
    private static let file = #"{"documentId": "d", "metadata": {"fileName": "A.PDF", "contentType": "image/png"}}"#

    /// Type, further properties, a value that breaks the rule, the rule's code, and a value that keeps it.
    private static let rules: [[String]] = [
        ["textfield", #""validate": {"required": true}"#, #"" ""#, "required", #""a""#],
        ["checkbox", #""validate": {"required": true}"#, "false", "required", "true"],
        ["taglist", #""values": ["a"], "validate": {"required": true}"#, "[]", "required", #"["a"]"#],
        ["textarea", #""validate": {"minLength": 2}"#, #""a ""#, "minLength", #""""#],
        ["textfield", #""validate": {"maxLength": "=1 + 1"}"#, #""abc""#, "maxLength", #""äö""#],
        ["textfield", #""validate": {"pattern": "a", "patternErrorMessage": "No"}"#, #""b""#, "custom", #""bab""#],
        ["textfield", #""validate": {"validationType": "email"}"#, #""a@""#, "email", #""a.b@example.com""#],
        ["textfield", #""validate": {"validationType": "phone"}"#, #""123""#, "phone", #""+49 30 123-456""#],
        ["textfield", #""label": """#, "{}", "type", "5"],
        ["number", #""label": """#, #""1,5""#, "number", #"" 1.5""#],
        ["number", #""validate": {"min": 1}"#, "0", "min", "1"],
        ["number", #""validate": {"max": "=10"}"#, "10.01", "max", "null"],
        ["number", #""decimalDigits": 0"#, "-1.5", "integer", "2.0"],
        ["number", #""decimalDigits": 2"#, "0.001", "digits", "0.01"],
        ["number", #""increment": "0.1""#, "0.35", "step", "0.3"],
        ["datetime", #""subtype": "date""#, #""2026-02-30""#, "date", #""2026-02-28""#],
        ["datetime", #""subtype": "time""#, #""25:00""#, "date", #""10:30+01:00""#],
        ["datetime", #""subtype": "datetime""#, #""10:30""#, "date", #""2026-02-28T10:30Z""#],
        ["datetime", #""disallowPassedDates": true"#, #""1970-01-01""#, "past", #""1970-01-02""#],
        ["radio", #""values": [{"label": "A", "value": "a"}]"#, #""b""#, "option", #""a""#],
        ["filepicker", #""label": """#, "[\(file), \(file)]", "oneFile", "[\(file)]"],
        ["filepicker", #""accept": ".txt, .pdf""#, #"[{"documentId": "d"}]"#, "fileType", "[\(file)]"],
        ["filepicker", #""accept": "image/*""#, #"["d"]"#, "type", "[\(file)]"],
    ]

    @Test(arguments: rules)
    func `each rule is checked`(rule: [String]) throws {
        let field = #"{"type": "\#(rule[0])", "key": "a", \#(rule[1])}"#
        let broken = try resolve(field, entered: #"{"a": \#(rule[2])}"#)
        #expect(broken.all("error").hasPrefix(#"[{"code":"\#(rule[3])""#))
        #expect(broken.violations.map(\.key) == ["a"])
        #expect(try resolve(field, entered: #"{"a": \#(rule[4])}"#).violations == [])
    }

    @Test(arguments: [
        (#"^\d{3}\-\d{2}$"#, "123-45", "١٢٣-45"),
        (#"^[\w-.]+\@[a-z-]+\/$"#, "a_b-c.d@x-y/", "a b@x/"),
        (#"^(?=.*\d)(?!.*(x|y))(?<all>.{3,})$"#, "ab1", "xb1"),
        (#"^[^\s[\]\u0041-\u005A]+$"#, "abc", "aBc"),
        ("(?<=a)b(?!c)", "ab", "abc"), ("^[a&&b]$", "&", "c"),
        (#"^(a+)+$"#, "aaa", String(repeating: "a", count: 60) + "b"),
    ])
    func `patterns are read as JavaScript reads them`(pattern: String, good: String, bad: String) throws {
        let field = #"{"type": "textfield", "key": "a", "validate": {"pattern": \#(text(.string(pattern)))}}"#
        #expect(try resolve(field, entered: #"{"a": "\#(good)"}"#).violations == [])
        #expect(try resolve(field, entered: #"{"a": "\#(bad)"}"#).violations.count == 1)
    }

    @Test func `a pattern with a reference to a named group is left to the browser`() throws {
        let resolved = try resolve(#"{"type": "textfield", "key": "a", "validate": {"pattern": "(?<q>a)\\k<q>"}}"#)
        #expect(resolved.all("uncheckedPattern") == #"["(?<q>a)\\k<q>"]"#)
    }

    @Test func `a violation in a list names its row`() throws {
        let list = #"{"type": "dynamiclist", "path": "l", "components": [{"type": "number", "key": "n"}]}"#
        #expect(try resolve(list, entered: #"{"l": [{}, {"n": "x"}]}"#).violations.map(\.key) == ["l.1.n"])
    }
}
