import BPMNModel
import Basics
import Bundles
import FEEL
import Gateway
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature

/// What a task's model does with the variables of its completion.
struct ExpectedAnswer {
    static let approvalNames = ["approved", "comment"]

    /// Whether the task is a bundle's `approval`, or has `thalweg:approval`.
    private(set) var isApproval = false
    /// Whether it is an approval whose `with` chooses the values to show.
    private(set) var showsOnlyLocals = false
    /// The only variables that the model reads, besides `approvalNames` in an approval; nil if it takes any.
    private(set) var names: [String]?
    /// The task's own variables, which end with it unread.
    private var discarded: Set<String> = []

    /// - Parameter task: a row of `View.userTask`.
    init(of task: ViewRow, _ call: Call) async throws {
        let definition = Key(task.integer("processDefinitionKey", of: .userTask) ?? 0)
        let processID = task.text("processDefinitionId", of: .userTask)
        let hasForm = task.integer("formKey", of: .userTask) != nil
        var bundle: [UInt8]?
        let model = try await call.model(ofDefinition: definition, id: processID) { xml in
            bundle = CompiledBundle.source(in: xml)
            return bundle != nil || !hasForm || xml.firstRange(of: "approval".utf8) != nil
        }
        guard let model, let index = model.index(of: task.text("elementId", of: .userTask)) else { return }
        let element = model.elements[index]
        if let bundle, let step = element.outputMappings.first?.target.first {
            self.isApproval = true
            self.showsOnlyLocals = !element.inputMappings.isEmpty
            self.names = Self.members(of: step, in: bundle).subtracting(Self.approvalNames).sorted()
            return
        }
        self.isApproval = model.isApproval(index)
        // These see the whole result.
        guard !hasForm, element.resultVariable == nil, element.listeners.isEmpty else { return }
        var expressions = element.outputMappings.map(\.source) + element.outgoing.map { model.flows[$0].condition }
        expressions += [element.loop?.output?.element, element.loop?.completionCondition]
        if case .condition(let condition, _, _)? = element.loop?.repetition { expressions.append(condition) }
        var read: Set<String> = []
        for case .feel(let source)? in expressions {
            read.formUnion((try? FEELExpression(source))?.variableNames ?? [])
        }
        var locals = Set(element.inputMappings.map { $0.target[0] })
        if let loop = element.loop { locals.formUnion(["loopCounter", loop.inputElement].compactMap { $0 }) }
        self.discarded = locals.subtracting(read)
        if self.isApproval {
            // Whoever approves changes nothing, unless a mapping asks for it.
            self.names =
                element.outputMappings.isEmpty ? [] : read.subtracting(["camunda"] + Self.approvalNames).sorted()
        } else if !element.outputMappings.isEmpty {
            self.names = read.subtracting(["camunda"]).sorted()
        }
    }

    func hasEffect(_ name: String) -> Bool { self.names?.contains(name) ?? !self.discarded.contains(name) }

    /// Those of `approvalNames` that the inbox asks for itself. A form that decides is left as its author made it.
    func approvalFields(beside form: DeployedForm?) -> [String] {
        guard self.isApproval else { return [] }
        let keys = form.flatMap { try? JSONParser.parse($0.schema) }.map(Self.keys) ?? []
        return keys.contains("approved") ? [] : Self.approvalNames.filter { !keys.contains($0) }
    }

    /// Refuses a completion that is certain to fail the run.
    func check(_ variables: JSONObject) throws {
        guard self.isApproval, variables["approved"]?.boolValue == nil else { return }
        throw Problem.invalid("The answer lacks 'approved', true or false. Approve or reject the task")
    }

    /// The top-level variables that a component of a form, or the form itself, has fields for.
    private static func keys(in component: JSONValue) -> [String] {
        let node = component.objectValue
        if let own = (node?["key"] ?? node?["path"])?.stringValue, !own.isEmpty { return [own] }
        return (node?["components"]?.arrayValue ?? []).flatMap(Self.keys)
    }

    /// Each `name` in a `step.name` of the bundle. A path such as `out/step.csv` is one word, and so does not count.
    private static func members(of step: String, in bundle: [UInt8]) -> Set<String> {
        let words = String(decoding: bundle, as: UTF8.self).split {
            !$0.isLetter && !$0.isNumber && !"_./".contains($0)
        }
        let names = words.filter { $0.hasPrefix(step + ".") }.map { word in
            String(word.dropFirst(step.count + 1).prefix { !"./".contains($0) })
        }
        return Set(names).subtracting([""])
    }
}
