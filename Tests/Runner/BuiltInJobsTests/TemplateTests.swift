import FEEL
import JSON
import JobKit
import Testing

@Suite struct TemplateTests {
    private static let data = """
        {"name": "Ada", "yes": true, "no": false, "none": null, "blank": "", "zero": 0, "empty": [],
         "list": ["a", "b"], "grid": [[1, 2], [3]], "rows": [{"name": "x"}, {}], "customer": {"name": "Bo"},
         "markup": "<b>", "tag": "{{name}}", "many": [\(Array(repeating: "0", count: 100).joined(separator: ","))]}
        """

    private static func render(_ text: String, escaping: Template.Escaping = .plain) throws -> String {
        let formats = try TemplateFormats(locale: nil, timeZone: nil, zones: FixedOffsetRules())
        return try Template(text, name: "t", escaping: escaping).render(JSONParser.parse(data), formats: formats)
    }

    @Test(arguments: [
        ("{{name}}|{{ name }}|{{{name}}}|{{&name}}|{{none}}|{{tag}}", "Ada|Ada|Ada|Ada||{{name}}"),
        ("{{#yes}}1{{/yes}}{{#no}}2{{/no}}{{#blank}}3{{/blank}}{{#zero}}4{{/zero}}{{#empty}}5{{/empty}}", "14"),
        ("{{^yes}}1{{/yes}}{{^none}}2{{/none}}{{^empty}}3{{/empty}}{{^list}}4{{/list}}", "23"),
        ("{{#grid}}[{{#.}}{{.}}{{/.}}]{{/grid}}", "[12][3]"),
        ("{{#list}}{{name}};{{/list}}{{#customer}}{{name}}{{/customer}}", "Ada;Ada;Bo"),
        ("{{#rows}}{{#has(name)}}{{name}}{{/has(name)}}{{zero}};{{/rows}}", "x0;0;"),
        ("{{#list}}{{#yes}}{{.}}{{/yes}}{{^no}}{{.}}{{/no}}{{/list}}", "aabb"),
        ("{{#list}}{{#customer}}{{position()}}{{/customer}}{{^last()}}, {{/last()}}{{/list}}", "1, 2"),
        ("a{{#no}}{{missing}}{{/no}}b", "ab"),
        ("{{=<% %>=}}<%name%> {{name}} <%={{ }}=%>{{name}}", "Ada {{name}} Ada"),
    ])
    func `values and sections are filled`(_ template: String, _ expected: String) throws {
        #expect(try Self.render(template) == expected)
    }

    @Test(arguments: [
        ("a\n \t{{#list}} \n  {{.}}\n  {{/list}}\t\nb", "a\n  a\n  b\nb"),
        ("a\r\n{{#list}}\r\n{{.}}\r\n{{/list}}\r\nb", "a\r\na\r\nb\r\nb"),
        ("  {{#yes}}\na\n  {{/yes}}", "a\n"),
        ("a\n{{#no}}\nb\n{{/no}}\n\nc", "a\n\nc"),
        ("a\n  {{! one\ntwo }}\nb", "a\nb"),
        ("a\n {{=| |=}}\n|#list|\n|.|\n|/list|\nb", "a\na\nb\nb"),
        ("a{{#yes}}\nb\n{{/yes}}\n{{#yes}}\nc\n{{/yes}}\nd", "a\nb\nc\nd"),
        (" {{#yes}}a{{/yes}}\n {{#no}}b{{/no}}\nc", " a\n \nc"),
        ("a\n{{#yes}}{{#yes}}\nb\n{{/yes}}{{/yes}}\nc", "a\n\nb\n\nc"),
        ("a {{! note }}\nb", "a \nb"),
        ("  {{blank}}\n{{name}}\n  ", "  \nAda\n  "),
    ])
    func `only a line with one silent tag and nothing else is left out`(_ template: String, _ expected: String) throws {
        #expect(try Self.render(template) == expected)
    }

    @Test func `values do not become markup`() throws {
        #expect(try Self.render("<p>{{markup}}</p>", escaping: .html) == "<p>&lt;b&gt;</p>")
    }

    @Test(arguments: [
        ("a\n{{missing}}\n{{absent}}", 2), ("{{#yes}}\n{{#list}}\n{{missing}}\n{{/list}}\n{{/yes}}", 3),
        ("{{list}}", 1), ("a\n\n{{#list}}\n", 3), ("{{#yes}}\n{{/no}}\n", 2), ("{{name", 1), ("{{> partial}}", 1),
        ("{{#rows}}\n{{name}}{{/rows}}", 2), ("{{{markup}}}", 1), (String(repeating: "{{#yes}}\n", count: 33), 33),
    ])
    func `a mistake is reported with its line`(_ template: String, _ line: Int) {
        let failure = #expect(throws: JobFailure.self) { try Self.render(template, escaping: .html) }

        #expect(failure?.code == "TEMPLATE" && failure?.text.hasPrefix("'t', line \(line): ") == true)
    }

    @Test func `the output is limited`() {
        let template = "{{#many}}" + String(repeating: "x", count: 500_000) + "{{/many}}"

        #expect(#expect(throws: JobFailure.self) { try Self.render(template) }?.code == "TOO_LARGE")
    }
}
