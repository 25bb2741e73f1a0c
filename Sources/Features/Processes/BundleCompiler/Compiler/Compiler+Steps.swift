import BPMNParsing
import Basics
import FEELChecking
import JSON

/// A step of a bundle, or the whole bundle, for which elements are generated.
struct Step {
    var node: YAMLNode
    /// Of the element that does its work; empty for the bundle.
    var id: String
    var action: String

    subscript(key: String) -> YAMLNode? { self.node[key] }

    /// The variable that gets its result.
    var variable: String? { self["id"]?.scalar }
    var title: String? { self["title"]?.scalar ?? self.variable }
    var isBundle: Bool { self.id.isEmpty }

    /// The id of one of its auxiliary elements.
    func part(_ name: String) -> String { self.isBundle ? "_" + name : "\(self.id).\(name)" }
}

/// Steps and control flow.
extension Compiler {
    mutating func sequence(_ node: YAMLNode?) -> Block {
        var block = Block()
        for item in node?.items ?? [] {
            if block.isDeadEnd {
                let message = "This step comes after 'fail', so it cannot be reached."
                self.findings.add(.bundleFlow, at: item, message, advice: "Remove it, or give 'fail' an 'if'.")
                block = Block()
            }
            block.append(self.step(item))
        }
        return block
    }

    private mutating func step(_ node: YAMLNode) -> Block {
        let outer = self.findings.stepID
        defer { self.findings.stepID = outer }
        self.findings.stepID = node["id"]?.scalar
        let actions = self.vocabulary.actions(in: node)
        guard actions.count == 1, self.admitsStep(at: node) else {
            // Its error has been reported, so later steps that read its result are not reported too.
            if let name = node["id"]?.scalar { self.names.visible.insert(name) }
            return Block()
        }
        let step = Step(node: node, id: self.elementID(of: node, action: actions[0].name), action: actions[0].name)
        self.steps[step.id] = node
        let outerPolicy = self.warningPlan.policy
        defer { self.warningPlan.policy = outerPolicy }
        self.warningPlan.enter(step)
        guard let test = node["if"] else {
            if let other = node["else"] {
                self.findings.add(.bundleFlow, at: other, "'else' needs an 'if'.", advice: "Add it.")
            }
            return self.guarded(step)
        }
        return self.conditional(step, on: test)
    }

    private mutating func admitsStep(at node: YAMLNode) -> Bool {
        self.stepCount += 1
        if self.stepCount == BundleLimits.steps + 1 {
            let message = "The bundle has more than \(BundleLimits.steps) steps."
            self.findings.add(
                .bundleTooLarge,
                at: node,
                message,
                advice: "Move some into a bundle that this one calls."
            )
        }
        return self.stepCount <= BundleLimits.steps
    }

    private mutating func elementID(of node: YAMLNode, action: String) -> String {
        var id = node["id"]?.scalar ?? ""
        if id.isEmpty {
            self.unnamedCounts[action, default: 0] += 1
            id = "\(String(action.map { $0 == "." ? "-" : $0 }))-\(self.unnamedCounts[action, default: 0])"
        }
        return self.elementID(ofStep: id)
    }

    /// The process is an element too, and has the bundle's name.
    func elementID(ofStep id: String) -> String { id == self.bundleName ? id + ".step" : id }

    private mutating func conditional(_ step: Step, on test: YAMLNode) -> Block {
        let condition = self.computed(test, expecting: .boolean).source
        let before = self.names.visible
        let body = self.guarded(step)
        let after = self.names.visible
        self.names.visible = before
        let other = self.sequence(step["else"])
        self.names.visible.formUnion(after)
        let label = shown(String((test.scalar ?? "").drop { $0 == "=" }.trimmed), limit: 40)
        var split = Figure("exclusiveGateway", .gateway, id: step.part("if"), name: label)
        if body.isDeadEnd, other.entry == nil { return Block(guard: split, if: condition, then: body) }
        split.attributes = [("default", Block.way(2, from: split.id))]
        let arms = [Block.Arm(block: body, condition: condition), Block.Arm(block: other)]
        return Block(split: split, arms: arms, merge: Figure("exclusiveGateway", .gateway, id: step.part("endIf")))
    }

    /// A step's own work, without its wrappers. Its id has a value from here on.
    mutating func core(_ step: Step) -> Block {
        var hasResult = false
        defer { if let id = step["id"] { self.declare(id, as: hasResult ? .result : .step) } }
        switch step.action {
        case "steps": return self.sequence(step["steps"])
        case "parallel": return self.branches(of: step, merge: "parallelGateway")
        case "race":
            self.dryRun?.raceDepth += 1
            defer { self.dryRun?.raceDepth -= 1 }
            let end = Figure("endEvent", .event, id: step.part("won"), parts: [XMLElement("terminateEventDefinition")])
            let body = self.branches(of: step, merge: "exclusiveGateway").followed(by: Block(end))
            return self.subProcess(step.id, name: step.title ?? "race", body)
        case "each":
            hasResult = step["collect"] != nil
            return self.loop(step)
        case "fail": return self.failure(step)
        default:
            hasResult = step.action != "wait" || step["wait"]?["message"] != nil
            self.workIDs.append(step.id)
            return self.work(step)
        }
    }

    private mutating func branches(of step: Step, merge: String) -> Block {
        let before = self.names.visible
        var after = before
        var arms: [Block.Arm] = []
        for item in step[step.action]?.items ?? [] {
            self.names.visible = before
            arms.append(Block.Arm(block: self.step(item)))
            after.formUnion(self.names.visible)
        }
        self.names.visible = after
        let split = Figure("parallelGateway", .gateway, id: step.part("fork"))
        return Block(split: split, arms: arms, merge: Figure(merge, .gateway, id: step.part("join")))
    }

    mutating func requireID(of step: Step, _ what: String) {
        guard step.variable == nil else { return }
        let message = "An 'id' is required on \(what)."
        self.findings.add(.bundleKey, at: step.node, message, advice: "Add one: the result is kept under it.")
    }

    /// `zeebe:ioMapping`, if there is anything to map.
    static func mappings(
        inputs: [(target: String, source: String)] = [],
        output: (target: String, source: String)? = nil
    ) -> [XMLElement] {
        var children = inputs.map { XMLElement("zeebe:input", ["source": $0.source, "target": $0.target]) }
        if let output {
            children.append(XMLElement("zeebe:output", ["source": output.source, "target": output.target]))
        }
        return children.isEmpty ? [] : [XMLElement("zeebe:ioMapping", [:], children)]
    }
}
