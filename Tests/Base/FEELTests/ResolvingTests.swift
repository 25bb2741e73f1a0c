import Forms
import JSON
import Testing

@Suite struct ResolvingTests {
    @Test func `a value is what was entered, else the variable, else the default, else empty`() throws {
        let fields = ["a", "b", "c"].map { #"{"type": "textfield", "key": "\#($0)", "defaultValue": "default"}"# }
        let resolved = try resolve(
            (fields + [#"{"type": "checkbox", "key": "d"}"#]).joined(separator: ","),
            variables: #"{"a": "old", "b": "old", "other": 1}"#,
            entered: #"{"a": "new\nline", "unknown": true}"#
        )
        #expect(resolved.submitted == #"{"a":"new line","b":"old","c":"default","d":false}"#)
    }

    @Test func `paths nest, and keep the members that the form does not show`() throws {
        let resolved = try resolve(
            #"{"type": "group", "path": "order", "components": [{"type": "number", "key": "price.net"}]}"#,
            variables: #"{"order": {"id": 7}}"#,
            entered: #"{"order": {"id": 8, "price": {"net": "12345678901234567890.5"}}}"#
        )
        #expect(resolved.submitted == #"{"order":{"id":7,"price":{"net":12345678901234567890.5}}}"#)
    }

    @Test func `a key may have spaces, as those of early Modelers do`() throws {
        let resolved = try resolve(
            #"{"type": "number", "key": "Days Off.left"}"#,
            entered: #"{"Days Off": {"left": 2}}"#
        )
        #expect(resolved.submitted == #"{"Days Off":{"left":2}}"#)
    }

    @Test func `a read-only text shows any value`() throws {
        let resolved = try resolve(#"{"type": "textarea", "key": "a", "readonly": true}"#, variables: #"{"a": [1, 2]}"#)
        #expect(resolved.all("value") == #"["1, 2"]"# && resolved.submitted == #"{"a":[1,2]}"#)
    }

    @Test func `hidden, disabled and read-only fields cannot be set and are not checked`() throws {
        let resolved = try resolve(
            """
            {"type": "number", "key": "a", "conditional": {"hide": "=isOff"}, "validate": {"required": true}},
            {"type": "number", "key": "b", "disabled": true, "validate": {"required": true}},
            {"type": "group", "readonly": "=isOff", "components": [{"type": "textfield", "key": "c"}]},
            {"type": "checkbox", "key": "isOff"}
            """,
            variables: #"{"c": 5}"#,
            entered: #"{"a": 1, "b": 2, "c": "3", "isOff": true}"#
        )
        #expect(resolved.submitted == #"{"c":5,"isOff":true}"#)
        #expect(resolved.all("type") == #"["number","group","checkbox"]"# && resolved.violations.isEmpty)
    }

    @Test func `computed values settle in any order, and may read their own variable`() throws {
        let resolved = try resolve(
            """
            {"type": "expression", "key": "c", "expression": "=b + 1"},
            {"type": "expression", "key": "b", "expression": "=a + 1"},
            {"type": "expression", "key": "visits", "expression": "=visits + 1"}, {"type": "number", "key": "a"}
            """,
            variables: #"{"visits": 1}"#,
            entered: #"{"a": 1, "c": 99}"#
        )
        #expect(resolved.submitted == #"{"c":3,"b":2,"visits":2,"a":1}"#)
    }

    @Test func `each field gets a random value of its own`() throws {
        let fields = ["a", "b"].map { #"{"type": "expression", "key": "\#($0)", "expression": "=uuid()"}"# }
        let variables = try resolve(fields.joined(separator: ",")).variables
        #expect(variables["a"]?.stringValue?.count == 36 && variables["a"] != variables["b"])
    }

    @Test func `rows keep their read-only values when others are removed`() throws {
        let list = """
            {"type": "dynamiclist", "path": "items", "components": [
            {"type": "number", "key": "price", "readonly": true}, {"type": "number", "key": "count", "defaultValue": 1},
            {"type": "expression", "key": "note", "expression": "=[i, i[1], this.price * this.count, parent.rate]"}]}
            """
        let variables = #"{"rate": 9, "items": [{"price": 2}, {"price": 3, "id": "x"}]}"#
        let entered = #"{"items": [{"$row": 1, "price": 0, "count": 4}, {"$row": 1}]}"#
        let changed = try resolve(list.replacing("i, i[1]", with: "i"), variables: variables, entered: entered)
        #expect(
            changed.submitted == #"{"items":[{"price":3,"id":"x","count":4,"note":[1,12,9]},"#
                + #"{"price":null,"count":1,"note":[2,null,9]}]}"#
        )
        #expect(try resolve(list).submitted == #"{"items":[{"price":null,"count":1,"note":[[1],1,null,null]}]}"#)
    }

    @Test func `a list of fixed length ignores added rows, and any list is limited`() throws {
        let list = #"{"type": "dynamiclist", "path": "l", "allowAddRemove": false, "defaultRepetitions": 1}"#
        #expect(try resolve(list, entered: #"{"l": [{}, {}]}"#).submitted == #"{"l":[{}]}"#)
        #expect(throws: FormLimitError.self) { try resolve(list.replacing("1", with: "1001")) }
    }

    @Test func `a choice that computed options no longer offer is dropped`() throws {
        let resolved = try resolve(
            """
            {"type": "select", "key": "a", "valuesKey": "sizes"},
            {"type": "checklist", "key": "b", "valuesExpression": "=[{label: \\"One\\", value: 1}, 2]"}
            """,
            variables: #"{"sizes": ["S"]}"#,
            entered: #"{"a": "M", "b": [2, 3, 2]}"#
        )
        #expect(resolved.submitted == #"{"a":null,"b":[2]}"#)
        #expect(resolved.all("options").hasSuffix(#"[{"label":"One","json":"1"},{"label":"2","json":"2"}]]"#))
    }

    @Test func `templates have conditions and loops`() throws {
        let label = "{{#loop people}}{{name}}{{#if isBoss}}!{{/if}}{{parent.sign}}{{/loop}} {{= 1 + 1}} {{ open"
        let resolved = try resolve(
            #"{"type": "checkbox", "key": "a", "label": "\#(label)"}"#,
            variables: #"{"sign": ";", "people": [{"name": "A", "isBoss": true}, {"name": "B"}]}"#
        )
        #expect(resolved.all("label") == #"["A!;B; 2 {{ open"]"#)
    }

    @Test func `values from variables never become markup`() throws {
        let resolved = try resolve(
            #"{"type": "text", "text": "**{{a}}**"}, {"type": "html", "content": "=\"<p>\" + a"}"#,
            variables: #"{"a": "<b>"}"#
        )
        #expect(resolved.all("markup") == "[\"**\u{E000}0\u{E001}**\",\"<p>\u{E000}0\u{E001}\"]")
        #expect(resolved.all("inserts") == #"[["<b>"],["<b>"]]"#)
    }

    @Test func `tables and previews show only what the form selects`() throws {
        let resolved = try resolve(
            """
            {"type": "table", "dataSource": "=rows", "columns": [{"label": "N", "key": "n"}]},
            {"type": "documentPreview", "dataSource": "=files"}
            """,
            variables: #"{"rows": [{"n": 1, "secret": 2}], "files": [{"documentId": "d"}, 5]}"#
        )
        #expect(resolved.all("rows") == #"[[["1"]],null]"#)
        #expect(resolved.all("documents") == #"[null,[{"documentId":"d"}]]"#)
    }

    @Test func `computed values that do not settle are an error`() throws {
        func chain(_ length: Int) -> String {
            (1...length).map { #"{"type": "expression", "key": "v\#($0)x", "expression": "=v\#($0 - 1)x + 1"}"# }
                .joined(separator: ",")
        }
        #expect(try resolve(chain(30), variables: #"{"v0x": 0}"#).submitted.contains(#""v30x":30"#))
        #expect(throws: FormLimitError.self) { try resolve(chain(40), variables: #"{"v0x": 0}"#) }
    }

    @Test func `an expression that takes too long is an error`() {
        #expect(throws: FormLimitError.self) {
            try resolve(#"{"type": "text", "text": "=count(for a in 1..2000, b in 1..2000 return 1)"}"#)
        }
    }
}
