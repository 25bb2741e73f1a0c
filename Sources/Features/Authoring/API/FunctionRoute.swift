import Basics
import FEEL
import HTTPAPI
import JSON

/// The built-in functions of FEEL, which the editors suggest.
enum FunctionRoute {
    static let route = Route(
        .GET,
        "/thalweg/v1/feel-functions",
        "List the built-in functions of FEEL with their parameters",
        needs: .login,
        gives: ["items": [["name": .text, "signatures": [[.text]]]]]
    ) { _ in
        let items = BuiltinFunction.all.sorted { $0.key < $1.key }.map { name, function in
            let signatures = function.signatures.map { JSONValue.array($0.names.map { .string($0) }) }
            return JSONValue(members: ["name": .string(name), "signatures": .array(signatures)])
        }
        return .json(JSONValue(members: ["items": .array(items)]))
    }
}
