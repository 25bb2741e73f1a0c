import BPMNModel
import BPMNParsing
import FEEL
import JSON
package import JobSchema
import Rows

/// Checks the tasks of a drawn model that use jobs of plug-ins. Bundles are checked by their compiler.
package struct PluginTasks: Sendable {
    /// Arguments that do not fit.
    package private(set) var errors: [String] = []
    /// Jobs that no enabled plug-in has. A worker may serve any job type, so the model can still be deployed.
    package private(set) var warnings: [String] = []

    private static let prefix = "thalweg:"

    /// Whether a model may have a job type like `thalweg:acme.hello`.
    package static func mayOccur(inModel content: [UInt8]) -> Bool {
        content.ranges(of: Array(Self.prefix.utf8)).contains { range in
            content[range.upperBound...].prefix(41).first { !Self.isInName($0) } == UInt8(ascii: ".")
        }
    }

    /// Whether a bundle may have a key like `acme.hello`.
    package static func mayOccur(inBundle content: [UInt8]) -> Bool {
        content.split(separator: UInt8(ascii: ":")).dropLast().contains { before in
            let key = before.reversed().drop { " \"'".utf8.contains($0) }
            return key.first { !Self.isInName($0) } == UInt8(ascii: ".")
        }
    }

    private static func isInName(_ byte: UInt8) -> Bool {
        (48...57).contains(byte) || (97...122).contains(byte | 0x20) || byte == UInt8(ascii: "_")
    }

    package init(inModel content: [UInt8], fileName: String, plugins: [PluginManifest]) {
        let processes = (try? BPMNParser.parse(content, resourceName: fileName))?.processes ?? []
        for element in processes.flatMap(\.elements) {
            guard case .literal(let type)? = element.job?.type, type.hasPrefix(Self.prefix),
                case let name = type.dropFirst(Self.prefix.count).prefix(while: { $0 != "@" }),
                PluginManifest.id(in: name) != nil
            else { continue }
            guard let job = plugins.flatMap(\.jobs).first(where: { $0.fullName == name }) else {
                self.warnings.append(
                    "\(fileName): warning: No enabled plug-in has the job '\(name)' of '\(element.id)'."
                )
                continue
            }
            guard let (values, unknown) = Self.arguments(of: element),
                let problem = job.problem(with: values, as: "arguments", unknown: unknown)
            else { continue }
            self.errors.append("\(fileName): \(element.id): \(problem).")
        }
    }

    /// What the input mappings make of the variable `with`, and which of its parts are computed. Nil if they do not
    /// say.
    private static func arguments(of element: Element) -> (JSONObject, [[String]])? {
        var (with, unknown) = (JSONValue.null, [[String]]())
        for mapping in element.inputMappings where mapping.target.first == "with" {
            let path = Array(mapping.target.dropFirst())
            var value = JSONValue.null
            switch mapping.source {
            case nil: break
            case .literal(let text): value = .string(text)
            case .feel(let source):
                let (known, computed) = Self.evaluate(source)
                value = known
                unknown += computed.map { path + $0 }
            }
            with = Self.setting(path[...], to: value, in: with)
        }
        return with.objectValue.map { ($0, unknown) }
    }

    /// Of a context with variables in it only the keys are known.
    private static func evaluate(_ source: String) -> (JSONValue, computed: [[String]]) {
        let placeholder = JSONValue.string("")
        guard let expression = try? FEELExpression(source),
            let result = try? expression.evaluate(FEELContext(), environment: FEELEnvironment(stepLimit: 10_000)),
            case let value = JSONValue(feel: result.value)
        else { return (placeholder, [[]]) }
        if expression.variableNames.isEmpty, !expression.usesRandomness,
            !["now(", "today("].contains(where: { source.contains($0) })
        {
            return (value, [])
        }
        let trimmed = source.filter { !$0.isWhitespace }
        guard trimmed.first == "{", trimmed.last == "}", let keys = value.objectValue?.keys else {
            return (placeholder, [[]])
        }
        var object = JSONObject()
        for key in keys { object.set(key, placeholder) }
        return (.object(object), keys.map { [$0] })
    }

    private static func setting(_ path: ArraySlice<String>, to value: JSONValue, in old: JSONValue) -> JSONValue {
        guard let name = path.first else { return value }
        var object = old.objectValue ?? JSONObject()
        object.set(name, Self.setting(path.dropFirst(), to: value, in: object[name] ?? .null))
        return .object(object)
    }
}
