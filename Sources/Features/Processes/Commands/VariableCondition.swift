import CommandLineClient
import CommandParsing
import JSON

/// A variable filter for instances: `name=value`.
struct VariableCondition: Equatable, Sendable {
    let name: String
    /// As JSON text.
    let value: String

    /// - Throws: `ValidationError` without a name or a `=`.
    init(argument: String) throws {
        let parts = argument.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[0].isEmpty else {
            throw ValidationError("'\(argument)' is not a variable such as orderId=31")
        }
        self.name = String(parts[0])
        if (try? JSONParser.parse(Array(parts[1].utf8))) != nil {
            self.value = String(parts[1])
        } else {
            self.value = JSONValue.string(String(parts[1])).compactText
        }
    }

    /// In the format of the API's filters.
    var filter: JSONValue {
        var fields = JSONFields()
        fields["name"] = .string(self.name)
        fields["value"] = .string(self.value)
        return fields.value
    }
}
