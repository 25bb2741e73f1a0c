import FEEL
import Forms
import JSON
import Testing

func form(_ components: String) throws -> Form {
    try Form(Array(#"{"id": "test", "components": [\#(components)]}"#.utf8))
}

/// Resolves at noon UTC on 2 January 1970.
func resolve(_ components: String, variables: String = "{}", entered: String = "{}") throws -> ResolvedForm {
    try form(components).resolve(
        variables: try #require(try JSONParser.parse(variables).objectValue),
        entered: try #require(try JSONParser.parse(entered).objectValue),
        environment: FEELEnvironment(nowEpochMilliseconds: 36 * 3_600_000)
    )
}

func text(_ value: JSONValue?) -> String { String(decoding: (value ?? .null).serialized(), as: UTF8.self) }

extension ResolvedForm {
    var submitted: String { text(.object(self.variables)) }

    /// A property of each visible component at the top of the form.
    func all(_ name: String) -> String { text(.array(self.components.map { $0.objectValue?[name] ?? .null })) }
}
