import Forms
import JSON
import Testing

@Suite struct UntouchedTests {
    private static let options = #""values": [{"label": "A", "value": "4200"}, {"label": "B", "value": "true"}]"#
    private static let kinds =
        ["textfield", "textarea", "number", "checkbox", "filepicker"].map { #""type": "\#($0)""# }
        + ["date", "time", "datetime"].map { #""type": "datetime", "subtype": "\#($0)""# }
        + ["select", "radio", "checklist", "taglist"].flatMap {
            [#""type": "\#($0)", \#(options)"#, #""type": "\#($0)", "valuesExpression": "=[1, 4200]""#]
        }
        + [#""type": "number", "serializeToString": true"#, #""type": "textfield", "readonly": true"#]
    private static let scalars = [
        "null", "true", "false", "0", "1", "4200", "-0.50", "123456789012345678901234567890123456789.5", #""""#,
        #"" ""#, #""4200""#, #"" 12.50 ""#, #""a\r\nb""#, #""2031-03-04""#, #""2031-03-04 16:30:00""#, #""16:30:05""#,
        #""2031-03-04T16:30:00.123+01:00""#, #"{"documentId":"d"}"#,
    ]

    private struct Values {
        var state: UInt64

        mutating func number(below limit: Int) -> Int {
            self.state = self.state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(self.state >> 33) % limit
        }

        mutating func next(depth: Int = 0) -> String {
            switch depth > 1 ? 9 : self.number(below: 8) {
            case 0, 1:
                let items = (0..<self.number(below: 4)).map { _ in self.next(depth: depth + 1) }
                return "[\(items.joined(separator: ","))]"
            case 2: return #"{"x":\#(self.next(depth: depth + 1))}"#
            default: return UntouchedTests.scalars[self.number(below: UntouchedTests.scalars.count)]
            }
        }
    }

    @Test(arguments: kinds.indices)
    func `a field that is left alone keeps any value, also in a group and in a row`(kind: Int) throws {
        let field = #"{\#(Self.kinds[kind]), "key": "v"}"#
        let components = """
            \(field), {"type": "group", "path": "g", "components": [\(field)]},
            {"type": "dynamiclist", "path": "l", "components": [\(field), {"type": "number", "key": "n"}]}
            """
        var values = Values(state: UInt64(kind))
        for _ in 0..<40 {
            let top = values.next()
            let inner = values.next()
            let row = values.next()
            let resolved = try resolve(
                components,
                variables: #"{"v":\#(top),"g":{"v":\#(inner)},"l":[{"v":0,"n":1},{"v":\#(row),"n":2}]}"#,
                entered: #"{"l": [{"$row": 1, "n": 3}]}"#
            )
            #expect(resolved.submitted == #"{"v":\#(top),"g":{"v":\#(inner)},"l":[{"v":\#(row),"n":3}]}"#)
        }
    }

    @Test(arguments: ["null", #""text""#, #"["a",null]"#])
    func `a value that is no object or no list of objects stays until something is entered`(value: String) throws {
        let components = """
            {"type": "textfield", "key": "g.a"},
            {"type": "dynamiclist", "path": "l", "components": [{"type": "textfield", "key": "a"}]}
            """
        let variables = #"{"g":\#(value),"l":\#(value)}"#
        #expect(try resolve(components, variables: variables).submitted == variables)
        let entered = #"{"g":{"a":"b"},"l":[{"a":"c"}]}"#
        #expect(try resolve(components, variables: variables, entered: entered).submitted == entered)
    }

    @Test func `a form shows what it keeps, and computes with it`() throws {
        let resolved = try resolve(
            """
            {"type": "select", "key": "a", \(Self.options)}, {"type": "checklist", "key": "b", \(Self.options)},
            {"type": "checkbox", "key": "c"}, {"type": "number", "key": "d"},
            {"type": "expression", "key": "e", "expression": "=d * 2"}
            """,
            variables: #"{"a": 4200, "b": ["other"], "c": 1, "d": "2"}"#,
            entered: #"{"b": ["other", "true"]}"#
        )
        #expect(resolved.submitted == #"{"a":4200,"b":["other","true"],"c":1,"d":"2","e":4}"#)
        #expect(resolved.all("value").hasPrefix(#"[["\"4200\""],"#))
        #expect(resolved.all("unshown") == #"[null,null,"1",null]"#)
    }

    @Test func `a choice that another field withdraws must be made anew`() throws {
        let components = """
            {"type": "checkbox", "key": "far"},
            {"type": "select", "key": "by", "valuesExpression": "=if far then [2] else [1]"}
            """
        #expect(try resolve(components, variables: #"{"by": 1}"#).violations == [])
        let changed = try resolve(components, variables: #"{"by": 1}"#, entered: #"{"far": true}"#)
        #expect(changed.violations.map(\.key) == ["by"])
    }

    @Test func `only what a form shows is its version`() throws {
        func shown(_ variables: String) throws -> ShownValues {
            let list = #"{"type": "dynamiclist", "path": "l", "components": [{"type": "number", "key": "n"}]}"#
            return try resolve(list, variables: variables).shown
        }
        let first = try shown(#"{"l": [{"n": 1, "secret": 1}]}"#)
        #expect(text(first.json) == #"{"l":[{"n":"1"}]}"#)
        #expect(try shown(#"{"l": [{"n": 1, "secret": 2}]}"#).firstChange(since: first) == nil)
        #expect(try shown(#"{"l": [{"n": 2}]}"#).firstChange(since: first) == "l.0.n")
        #expect(try shown(#"{"l": [{"n": 1}, {"n": 1}]}"#).firstChange(since: first) == "l")
    }
}
