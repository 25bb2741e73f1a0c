import Basics
import BuiltInJobs
import HTTPAPI
import JSON
import JobSchema

/// The built-in jobs and their arguments, from which the modeler makes its fields.
enum JobKindRoute {
    static let route = Route(
        .GET,
        "/thalweg/v1/job-kinds",
        "List the built-in jobs with their arguments",
        needs: .login,
        gives: [
            "items": [
                [
                    "type description": .text, "needs": Shape.words(["command", "host", "folder"]).orNull,
                    "arguments": [
                        [
                            "name type description": .text, "isRequired": .boolean, "values actions": [.text],
                            "default": .anything,
                        ]
                    ],
                ]
            ]
        ],
        note: "An argument with `actions` applies only if the argument `action` is one of them"
    ) { _ in
        .json(JSONValue(members: ["items": .array(BuiltInJobs.declarations.map(json))]))
    }

    private static func json(_ job: JobDeclaration) -> JSONValue {
        let required = job.publicArguments.requirements.filter { $0.count == 1 }.joined()
        let arguments = job.publicArguments.map { argument in
            let (type, values) = self.type(argument.type)
            return JSONValue(members: [
                "name": .string(argument.name), "type": .string(type), "description": .string(argument.summary),
                "isRequired": .bool(required.contains(argument.name)), "values": .array(values.map { .string($0) }),
                "actions": .array(argument.actions.map { .string($0) }), "default": argument.defaultValue ?? .null,
            ])
        }
        return JSONValue(members: [
            "type": .string(JobDeclaration.typePrefix + job.name), "description": .string(job.summary),
            "needs": job.needs.map { .string($0.rawValue) } ?? .null, "arguments": .array(arguments),
        ])
    }

    private static func type(_ type: JobArgument.ValueType) -> (name: String, values: [String]) {
        switch type {
        case .any, .text, .scalar, .duration: ("string", [])
        case .expression, .script, .sql: ("code", [])
        case .connection: ("connection", [])
        case .boolean: ("boolean", [])
        case .booleanOr(let words): ("boolean", words)
        case .words(let words): ("string", words)
        case .integer: ("integer", [])
        case .list: ("array", [])
        case .map, .object: ("object", [])
        }
    }
}
