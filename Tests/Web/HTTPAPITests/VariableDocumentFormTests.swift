import HTTPAPI
import JSON
import ProcessEngine
import Testing

@testable import ProcessesFeature

@Suite struct VariableDocumentFormTests {
    private static func request(_ text: String) throws -> RequestObject {
        try RequestObject(Array(text.utf8), shape: VariableChangeRequest.shape, depth: 8)
    }

    @Test func `a client sends variables as they were given`() throws {
        let variables = #"{"b":1.50,"a":[null,{"c":"d"}]}"#
        let message = VariableChangeRequest(variables: .init(given: try JSONParser.parse(variables)))

        #expect(String(decoding: message.json.serialized(), as: UTF8.self) == #"{"variables":\#(variables)}"#)
    }

    @Test func `a route gets variables as they are stored`() throws {
        let body = try Self.request(#"{"variables": {"b": 1.50, "a": [ null ]}}"#)
        let variables = try VariableChangeRequest(request: body).variables

        #expect(variables.entries.map(\.name) == ["b", "a"])
        #expect(variables == (try body.variables()))
    }

    @Test func `required variables must be there`() {
        #expect(throws: Problem.invalid("The field 'variables' is required, and must be an object")) {
            try VariableChangeRequest(request: Self.request("{}"))
        }
    }
}
