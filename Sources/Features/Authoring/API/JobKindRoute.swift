import Basics
import BuiltInJobs
import HTTPAPI
import JSON
import JobSchema

/// The built-in jobs and their arguments, from which the editors make their forms.
enum JobKindRoute {
    static let route = Route(
        .GET,
        "/thalweg/v1/job-kinds",
        "List the built-in jobs with their arguments",
        needs: .login,
        gives: ItemList<ListedJobKind>.shape,
        note: "An argument with `actions` applies only if the argument `action` is one of them. "
            + "Its `form` has its exact `kind`, with the `items` or `members` inside"
    ) { _ in
        .message(ItemList(BuiltInJobs.declarations.map(listed)))
    }

    private static func listed(_ job: JobDeclaration) -> ListedJobKind {
        ListedJobKind(
            type: JobDeclaration.typePrefix + job.name,
            summary: job.summary,
            needs: job.needs?.rawValue,
            arguments: listed(job.publicArguments),
            shortText: job.shorthand.text,
            shortList: job.shorthand.list
        )
    }

    private static func listed(_ arguments: [JobArgument]) -> [ListedJobArgument] {
        let required = arguments.requirements.filter { $0.count == 1 }.joined()
        return arguments.filter(\.hasEffect).map { argument in
            let (type, values) = self.type(argument.narrowestType)
            var form = self.form(argument.narrowestType)
            if let group = argument.group { form.set("group", .string(group)) }
            return ListedJobArgument(
                name: argument.name,
                type: type,
                summary: argument.summary,
                isRequired: required.contains(argument.name),
                values: values,
                actions: argument.actions,
                defaultValue: argument.defaultValue ?? .null,
                form: .object(form)
            )
        }
    }

    /// The exact type, at any depth.
    private static func form(_ type: JobArgument.ValueType) -> JSONObject {
        var form = JSONObject()
        form.set("kind", .string(kind(type)))
        switch type {
        case .words(let words), .booleanOr(let words): form.set("values", .array(words.map { .string($0) }))
        case .list(let inner), .map(let inner): form.set("items", .object(self.form(inner)))
        case .object(let members): form.set("members", .array(listed(members).map(\.json)))
        default: break
        }
        return form
    }

    private static func kind(_ type: JobArgument.ValueType) -> String {
        switch type {
        case .any: "any"
        case .text: "text"
        case .scalar: "scalar"
        case .boolean, .booleanOr: "boolean"
        case .integer: "integer"
        case .duration: "duration"
        case .words: "words"
        case .expression: "expression"
        case .script: "script"
        case .sql: "sql"
        case .connection: "connection"
        case .list: "list"
        case .map: "map"
        case .object: "object"
        }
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
