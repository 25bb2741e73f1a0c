import Basics
import FEEL
import Forms
import JSON
import Testing

@Suite struct FormParsingTests {
    @Test func `reads id and version tag, with or without a byte order mark`() throws {
        let bytes = Array(#"{"id": "a", "versionTag": "v1", "components": [{"type": "future"}]}"#.utf8)
        for file in [bytes, [0xEF, 0xBB, 0xBF] + bytes] {
            let form = try Form(file)
            #expect(form.id == "a" && form.versionTag == "v1")
        }
        #expect(try Form(Array("{}".utf8), needsID: false).id == "")
    }

    @Test(arguments: [
        ("", "line 1: The form is not valid JSON"),
        ("{\n\"id\": \"a\",\n}", "line 3: The form is not valid JSON"),
        ("[]", "line 1: A form must be a JSON object, not an array"),
        ("{}", "line 1: The form has no id"),
        (#"{"id": "a", "components": 1}"#, "line 1: 'components' must be a list"),
    ])
    func `refuses a broken file`(file: String, message: String) {
        let error = #expect(throws: FormError.self) { try Form(Array(file.utf8)) }
        #expect(error?.description.hasPrefix(message) == true)
    }

    @Test(arguments: [
        (#""type": "number""#, "The component has no key"),
        (#""type": "dynamiclist""#, "The component has no path"),
        (#""key": "a""#, "The component has no type"),
        (#""type": "number", "key": "a..b""#, "The key 'a..b' is not valid"),
        (#""type": "text", "conditional": {"hide": "=1 +"}"#, "'conditional.hide' is not valid"),
        (#""type": "text", "text": "{{#if a}}b""#, "'text' is not valid. {{#if}} is not closed"),
        (#""type": "text", "text": "{{#if a}}b{{/loop}}""#, "'text' is not valid. {{/loop}} has no matching"),
    ])
    func `names the line and the component`(properties: String, message: String) {
        let error = #expect(throws: FormError.self) {
            try form(
                """
                {"type": "text", "text": "a { \\" {", "layout": {}},
                {"type": "group", "components": [
                {"id": "bad", \(properties)}]}
                """
            )
        }
        #expect(error?.description.hasPrefix("line 3, component 'bad': " + message) == true)
    }

    @Test func `finds a file picker at any depth`() throws {
        #expect(try form(#"{"type": "group", "components": [{"type": "filepicker", "key": "a"}]}"#).hasFilePicker)
        #expect(try !form(#"{"type": "group", "components": [{"type": "number", "key": "a"}]}"#).hasFilePicker)
    }

    @Test func `nesting is limited`() throws {
        func nested(_ depth: Int) -> String {
            String(repeating: #"{"type": "dynamiclist", "path": "a", "components": ["#, count: depth)
                + String(repeating: "]}", count: depth)
        }
        #expect(try resolve(nested(16)).components.count == 1)
        #expect(throws: FormError.self) { try form(nested(17)) }
    }

    @Test func `mutated forms and values are refused or resolved, and never crash`() throws {
        let source = Array(
            #"""
            {"id": "f", "components": [{"type": "dynamiclist", "path": "l", "defaultRepetitions": 2, "components": [
            {"type": "number", "key": "n.0", "increment": "0.5", "decimalDigits": 1, "validate": {"min": "=i"}},
            {"type": "expression", "key": "e", "expression": "=this.n"}]},
            {"type": "textfield", "key": "t", "validate": {"pattern": "^(?=.*\\d)(?<x>[\\w-.\\u0041]+)\\/$"}},
            {"type": "text", "text": "{{#loop l}}{{ {a: \"}}\"}.a }}{{#if e}}{{this}}{{/if}}{{/loop}}"},
            {"type": "taglist", "key": "g", "valuesKey": "l"}, {"type": "table", "dataSource": "=l", "columns": [{}]}]}
            """#.utf8
        )
        let values = Array(#"{"l": [{"$row": 0, "n": [1.25]}, {"$row": -1}, 7], "t": "a1/", "g": [7]}"#.utf8)
        let alphabet = Array(#"{}[]()\^$?=!<-.#/ 019aiu"#.utf8)
        var random = SplitMix64(seed: 42)
        func mutated(_ bytes: [UInt8]) -> [UInt8] {
            var bytes = bytes
            for _ in 0..<random.next(below: 3) {
                let place = random.next(below: bytes.count)
                bytes[place..<place + random.next(below: 2)] = [alphabet[random.next(below: alphabet.count)]]
            }
            return bytes
        }
        var resolvedCount = 0
        for _ in 0..<1_500 {
            guard let form = try? Form(mutated(source)) else { continue }
            let data = (try? JSONParser.parse(mutated(values)))?.objectValue ?? JSONObject()
            if (try? form.resolve(variables: data, entered: data, environment: FEELEnvironment())) != nil {
                resolvedCount += 1
            }
        }
        #expect(resolvedCount > 500)
    }
}
