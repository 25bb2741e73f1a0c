import BPMNModel
import Bundles
import CommandLineClient
import ConnectorKit
import JSON

/// A step of a deployed bundle, or a built-in job of a drawn model, in one form.
struct DeployedStep {
    private static let groups = ["steps", "parallel", "race", "else", "onError", "finally", "undo"]

    /// Its id, or its line.
    let place: String
    /// As a bundle writes it, like `{shell: {script: …}}`. In a drawn job, an argument that is computed is null.
    let value: JSONValue
    let isDrawn: Bool

    /// The value at a path like `transform.to.file`; nil if it is not written.
    subscript(path: String) -> JSONValue? {
        path.split(separator: ".").reduce(value) { (found: JSONValue?, name) in found?.objectValue?[String(name)] }
    }

    func has(_ path: String) -> Bool { self[path] != nil }

    func text(_ path: String) -> String { self[path]?.stringValue ?? "" }

    /// Whether the value at a path, or one in it, comes from an expression.
    func computes(_ path: String) -> Bool {
        guard let found = self[path] else { return false }
        return ([found] + (found.objectValue?.members.map(\.value) ?? [])).contains {
            $0.isNull || $0.stringValue?.hasPrefix("=") == true
        }
    }

    /// Whether a text occurs anywhere in it, also in the steps inside.
    func mentions(_ text: String) -> Bool { value.serialized().firstRange(of: text.utf8) != nil }

    /// The steps at any depth of a bundle, which is given in both of its forms.
    static func all(in value: JSONValue, _ node: YAMLNode) -> [DeployedStep] {
        if let items = node.items {
            return zip(value.arrayValue ?? [], items).flatMap { value, node in
                let place = value.member("id")?.stringValue ?? "line \(node.line)"
                return [DeployedStep(place: place, value: value, isDrawn: false)] + all(in: value, node)
            }
        }
        return (node.entries ?? []).flatMap { entry -> [DeployedStep] in
            guard let key = entry.key.scalar, groups.contains(key), let inner = value.member(key) else { return [] }
            return all(in: inner, entry.value)
        }
    }

    static func all(in model: ProcessModel) -> [DeployedStep] {
        model.elements.compactMap { element in
            guard case .literal(let type)? = element.job?.type, type.hasPrefix("thalweg:") else { return nil }
            // Without a label, and without the variant of `file-remote`.
            let kind = type.dropFirst("thalweg:".count).prefix { $0 != "@" && $0 != "-" }
            let inputs = InputMappings(element.inputMappings).evaluated(with: .object(JSONObject()))
            var step = JSONObject()
            step.set(String(kind), inputs.member("with") ?? .object(JSONObject()))
            if element.job?.retries != .literal("1") { step.set("retry", .bool(true)) }
            return DeployedStep(place: element.id, value: .object(step), isDrawn: true)
        }
    }
}
