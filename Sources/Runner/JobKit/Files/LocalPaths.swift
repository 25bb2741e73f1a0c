package import JSON
package import JobSchema

/// Finds the local files that a job will use, before it begins.
package enum LocalPaths {
    /// Stands for files outside the allowed folders, which only one machine has. A directory may follow it.
    package static let machine = "machine:"

    package static func isOfMachine(_ path: String) -> Bool { path == machine || path.hasPrefix(machine + "/") }

    /// Stands for a path that a program's text contains. It counts only if it is in a folder of some runner.
    package static func mentioned(_ path: String) -> String { machine + path + "/*" }

    /// Whether a text has the path of a file that a trigger has claimed in a drop folder. A run that is run
    /// again finds it in `.failed` or `.done`, where its name begins with the time of the claim.
    package static func isDropped(_ text: String) -> Bool {
        if text.utf8.firstRange(of: "/.work/".utf8) != nil { return true }
        return ["/.failed/", "/.done/"].contains { folder in
            guard let name = text.utf8.firstRange(of: folder.utf8)?.upperBound else { return false }
            return text.utf8[name...].dropFirst(15).starts(with: "Z.".utf8)
        }
    }

    /// The values of the arguments that are declared as paths, at any depth. They may name objects.
    package static func named(in value: JSONValue?, by arguments: [JobArgument]) -> [String] {
        arguments.flatMap { argument in
            let member = value?.objectValue?[argument.name] ?? .null
            if case .path? = argument.syntax { return paths(in: member, of: argument.type) }
            switch argument.type {
            case .object(let inner): return named(in: member, by: inner)
            case .list(.object(let inner)), .map(.object(let inner)):
                return member.children.flatMap { named(in: $0, by: inner) }
            default: return []
            }
        }
    }

    private static func paths(in value: JSONValue, of type: JobArgument.ValueType) -> [String] {
        switch type {
        // The parts of a form, where a text is content.
        case .map(.any):
            value.children.flatMap { $0.arrayValue ?? [$0] }.compactMap { $0.objectValue?["file"]?.scalarText }
        case .map: value.children.compactMap(\.scalarText)
        default: (value.arrayValue ?? [value]).compactMap { ($0.objectValue?["path"] ?? $0).scalarText }
        }
    }
}

extension JSONValue {
    fileprivate var children: [JSONValue] { arrayValue ?? objectValue?.members.map(\.value) ?? [] }

    /// At any depth.
    package var texts: [String] { stringValue.map { [$0] } ?? children.flatMap(\.texts) }
}
