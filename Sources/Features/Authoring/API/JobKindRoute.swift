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
        gives: ItemList<ListedJobKind>.shape,
        note: "An argument with `actions` applies only if the argument `action` is one of them"
    ) { _ in
        .message(ItemList(BuiltInJobs.declarations.map(listed)))
    }

    private static func listed(_ job: JobDeclaration) -> ListedJobKind {
        let required = job.publicArguments.requirements.filter { $0.count == 1 }.joined()
        let arguments = job.publicArguments.map { argument in
            let (type, values) = self.type(argument.type)
            return ListedJobArgument(
                name: argument.name,
                type: type,
                summary: argument.summary,
                isRequired: required.contains(argument.name),
                values: values,
                actions: argument.actions,
                defaultValue: argument.defaultValue ?? .null
            )
        }
        let type = JobDeclaration.typePrefix + job.name
        return ListedJobKind(type: type, summary: job.summary, needs: job.needs?.rawValue, arguments: arguments)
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
