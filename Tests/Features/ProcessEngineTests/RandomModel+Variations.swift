import Basics
import ProcessEngine

/// Regions, service nodes, webhooks, types and exclusions, and other versions of a model that has them.
extension RandomModel {
    /// A version of a model. It draws neither numbers nor ids, so what it leaves alone is the same in all versions.
    struct Variation {
        /// 0 for the original.
        let seed: UInt64

        static let resources = [
            DeploymentResource("count.schema.json", text: #"{"type": "number"}"#),
            DeploymentResource("label.schema.json", text: #"{"type": "string"}"#),
            DeploymentResource(
                "shop.service.yaml",
                text: """
                    {"inputs": {"r": "number"}, "providers": [{"name": "A", "job": "work", "priority": 2}, \
                    {"name": "B", "job": "work", "priority": 1}]}
                    """
            ),
        ]

        func has(_ what: String, at place: String, chance: Int) -> Bool {
            var random = SplitMix64(seed: (what + place).utf8.reduce(seed) { $0 &* 1_099_511_628_211 &+ UInt64($1) })
            return seed != 0 && random.chance(chance)
        }

        /// Whether `r` is declared as a text.
        var changesType: Bool { has("type", at: "", chance: 5) }

        var declarations: String {
            """
            <itemDefinition id="item" structureRef="\(changesType ? "label" : "count")"/>
            <message id="hook" name="\(has("name", at: "", chance: 50) ? "hook-2" : "hook-1")"><extensionElements>\
            <zeebe:subscription correlationKey="=key"/></extensionElements></message>
            """
        }

        /// The id that an element of the original has in this version.
        func id(of id: String) -> String {
            let isNumbered = id.first == "n" && id.dropFirst().allSatisfy(\.isNumber)
            return isNumbered && has("ids", at: "", chance: 40) && has("id", at: id, chance: 15) ? id + "_" : id
        }

        static func original(of id: String) -> String { id.last == "_" ? String(id.dropLast()) : id }

        func renamed(_ text: String) -> String {
            guard has("ids", at: "", chance: 40) else { return text }
            return ["\"", "&quot;"].reduce(text) { text, quote in
                text.split(separator: quote, omittingEmptySubsequences: false).map { id(of: String($0)) }
                    .joined(separator: quote)
            }
        }
    }

    /// Whether this version lacks something that the original has.
    func varies(_ what: String, at place: String) -> Bool { variation?.has(what, at: place, chance: 12) ?? false }

    /// A block, which a version may put into a sub-process, or follow by a new step.
    mutating func varied(_ seed: UInt64, _ write: (inout RandomModel) -> Block) -> Block {
        let (name, variation) = ("v\(seed % 1_000_000)", variation)
        func has(_ what: String, _ chance: Int) -> Bool { variation?.has(what, at: name, chance: chance) ?? false }
        guard !isAdHoc else { return write(&self) }
        var block: Block
        if has("scope", 6) {
            let inside = inside { model in
                let inner = write(&model)
                model.flow(model.add("startEvent", id: name + "s"), inner.entry, id: name + "f1")
                model.flow(inner.exit, model.add("endEvent", id: name + "e"), id: name + "f2")
            }
            let id = add("subProcess", inside: inside, id: name)
            block = Block(entry: id, exit: id)
        } else {
            block = write(&self)
        }
        if has("task", 4) {
            let task = add("serviceTask", extensions: "<zeebe:taskDefinition type=\"work\"/>", id: name + "t")
            flow(block.exit, task, id: name + "f3")
            block.exit = task
        }
        if has("approval", 3) {
            let split = add("exclusiveGateway", "default=\"\(name)f7\"", id: name + "x")
            let task = add("userTask", extensions: "<zeebe:userTask/>", id: name + "a")
            let merge = add("exclusiveGateway", id: name + "m")
            flow(block.exit, split, id: name + "f4")
            flow(split, task, condition: "=r &gt; 2", id: name + "f5")
            flow(task, merge, id: name + "f6")
            flow(split, merge, id: name + "f7")
            block.exit = merge
        }
        return block
    }

    mutating func adaptive(_ size: Int, depth: Int) -> Block {
        let isCompound = size > 1 && depth < 6
        switch (isCompound, random.next(below: 10)) {
        case (true, 0): return compensated(size - 1, depth)
        case (true, 1) where callsOthers: return approvals(size - 1, depth)
        case (true, 2): return interruptible(size - 1, depth)
        case (true, _): return compound(size - 1, depth: depth)
        case (false, 0), (false, 1): return region()
        case (false, 2), (false, 3): return service()
        case (false, 4): return webhook()
        case (false, _): return leaf()
        }
    }

    /// Two approvals. Neither the requester nor the first approver may give the second.
    private mutating func approvals(_ size: Int, _ depth: Int) -> Block {
        let review = add("userTask", extensions: "<zeebe:userTask/>")
        let between = block(size, depth: depth)
        let requester = varies("requester", at: review) ? "" : "requester=\"true\""
        let approvers = varies("approvers", at: review) ? "" : "approvers=\"\(review)\""
        let rule = (requester + approvers).isEmpty ? "" : "<thalweg:exclude \(requester) \(approvers)/>"
        let release = add("userTask", extensions: "<zeebe:userTask/>" + rule)
        reviews[release] = review
        flow(review, between.entry)
        flow(between.exit, release)
        return Block(entry: review, exit: release)
    }

    private mutating func service() -> Block {
        let deadline = random.chance(30) ? "<thalweg:deadline due=\"PT2M\" onExpire=\"rebind\"/>" : ""
        let node =
            "<thalweg:serviceNode description=\"shop\"><thalweg:access read=\"r\"/>\(deadline)</thalweg:serviceNode>"
        let id = add("serviceTask", extensions: node)
        return Block(entry: id, exit: id)
    }

    private mutating func webhook() -> Block {
        let id = newID()
        let settings = [
            ("inbound.type", "io.camunda:webhook:1"), ("inbound.context", "at-\(id)"), ("inbound.method", "post"),
            ("correlationKeyExpression", "=request.body.key"),
        ]
        let properties = settings.map { "<zeebe:property name=\"\($0)\" value=\"\($1)\"/>" }.joined()
        _ = add(
            "intermediateCatchEvent",
            extensions: "<zeebe:properties>\(properties)</zeebe:properties>",
            inside: "<messageEventDefinition messageRef=\"hook\"/>",
            id: id
        )
        return Block(entry: id, exit: id)
    }

    /// Its steps wait only for workers. One that waited for a variable could be blocked by the region's own locks.
    private mutating func region() -> Block {
        let inside = inside { model in
            let steps = [model.add("startEvent"), model.undoable(), model.service().entry]
            let onwards = model.newID()
            let choice = model.add("exclusiveGateway", "default=\"\(onwards)\"")
            for (source, target) in zip(steps, steps.dropFirst() + [choice]) { model.flow(source, target) }
            let cancel = model.add("endEvent", inside: "<cancelEventDefinition/>")
            model.flow(choice, cancel, condition: "=modulo(r, 3) = 0")
            model.flow(choice, model.add("endEvent"), id: onwards)
        }
        let modes = ["none", "readCommitted", "snapshot", "serializable", "exclusive"]
        let isolation = modes.randomElement(using: &random) ?? "none"
        let settings = "<thalweg:region isolation=\"\(isolation)\"/><thalweg:access read=\"r\" write=\"r\"/>"
        let host = add("transaction", extensions: settings, inside: inside)
        let merge = add("exclusiveGateway")
        flow(host, merge)
        for definition in ["<cancelEventDefinition/>", "<errorEventDefinition/>"] {
            flow(add("boundaryEvent", "attachedToRef=\"\(host)\"", inside: definition), merge)
        }
        return Block(entry: host, exit: merge)
    }
}
