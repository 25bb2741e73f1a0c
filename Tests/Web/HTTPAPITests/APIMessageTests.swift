import JSON
import StateMachine
import Testing

@testable import HTTPAPI

@Suite struct APIMessageTests {
    private struct Line: APIMessage, Equatable {
        static let schemaName = "Line"

        var count = 1

        mutating func fields(_ visitor: inout MessageVisitor) {
            visitor.defaulted("count", &self.count, .integer(in: 1...9))
        }
    }

    private struct Order: APIMessage, Equatable {
        var name = ""
        var key: Key?
        var dueAt: Int64?
        var lines: [Line] = []

        mutating func fields(_ visitor: inout MessageVisitor) {
            visitor.field("name", &self.name, .name)
            visitor.optional("orderKey", &self.key, .key)
            visitor.nullable("dueAt", &self.dueAt, .date)
            visitor.field("lines", &self.lines, .list(.message))
            visitor.describe("lines", after: "name")
        }
    }

    private static let full = Order(name: "a", key: Key(7), dueAt: 1_000, lines: [Line(count: 2)])
    private static let fullText =
        #"{"name":"a","orderKey":"7","dueAt":"1970-01-01T00:00:01.000Z","lines":[{"count":2}]}"#

    private static func request(_ text: String) throws -> Order {
        try Order(request: RequestObject(Array(text.utf8), shape: Order.shape, depth: 8))
    }

    @Test func `the fields give the schema`() {
        let line = Shape.named("Line", ["count?": .integer(in: 1...9)])
        let shape: Shape = ["name": .name, "lines": .list(line), "orderKey?": .key, "dueAt": Shape.date.orNull]
        var (expected, found) = (JSONObject(), JSONObject())

        #expect(Order.shape.schema(isRequest: true, &found) == shape.schema(isRequest: true, &expected))
        #expect(found == expected)
    }

    @Test func `nil is null or left out, as text and as a tree`() {
        for (order, text) in [(Self.full, Self.fullText), (Order(), #"{"name":"","dueAt":null,"lines":[]}"#)] {
            var writer = JSONWriter()
            order.write(to: &writer)

            #expect(String(decoding: writer.bytes, as: UTF8.self) == text)
            #expect(order.json.serialized() == writer.bytes)
        }
    }

    @Test func `a request is read with its defaults`() throws {
        #expect(try Self.request(Self.fullText) == Self.full)
        #expect(try Self.request(#"{"name":"a","orderKey":null,"lines":[{}]}"#) == Order(name: "a", lines: [Line()]))
    }

    @Test(arguments: [
        (#"{}"#, "The field 'name' is required, and must be a string"),
        (#"{"name":""}"#, "The field 'name' must not be empty"),
        (#"{"name":"a"}"#, "The field 'lines' is required, and must be an array"),
        (#"{"name":"a","orderKey":7}"#, "'orderKey' must be a key (a string of digits), not a number"),
        (#"{"name":"a","lines":[{"count":0}]}"#, "'lines[0].count' must be an integer from 1 to 9, not '0'"),
        (#"{"name":"a","lines":[{"size":1}]}"#, "Unknown field 'lines[0].size'. Use one of 'count'"),
    ])
    func `a bad request is refused for its first fault`(text: String, detail: String) {
        #expect(throws: Problem.invalid(detail)) { try Self.request(text) }
    }

    @Test func `a response of another version is read as far as it fits`() throws {
        let newer = try JSONParser.parse(Array(#"{"name":5,"orderKey":"7","lines":[{},3],"more":true}"#.utf8))

        #expect(newer.read(as: Order.self) == Order(key: Key(7), lines: [Line()]))
        #expect(JSONValue(Self.full).read(as: Order.self) == Self.full)
    }

    @Test func `a counted list has the number of all items`() {
        func text(_ list: CountedList<Line>) -> String { String(decoding: list.json.serialized(), as: UTF8.self) }

        #expect(text(CountedList([Line()])) == #"{"items":[{"count":1}],"page":{"totalItems":1}}"#)
        #expect(text(CountedList([], total: 7)) == #"{"items":[],"page":{"totalItems":7}}"#)
    }
}
