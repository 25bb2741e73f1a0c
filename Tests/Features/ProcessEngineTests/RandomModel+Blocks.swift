import Basics

/// What the blocks of random models are.
extension RandomModel {
    mutating func compound(_ size: Int, depth: Int) -> Block {
        switch random.next(below: 26) {
        case 0...3: return sequence(size, depth)
        case 4, 5: return choice(size, depth)
        case 6, 7: return inclusive(size, depth)
        case 8, 9: return parallel(size, depth)
        case 10, 11, 12: return interruptible(size, depth)
        case 13, 14: return loop(size, depth)
        case 15: return race()
        case 16, 17: return subProcess(size, depth)
        case 18: return complex(size, depth)
        case 19: return link(size, depth)
        case 20, 21: return compensated(size, depth)
        case 22: return transaction(size, depth)
        case 23, 24: return adHoc(size, depth)
        default: return escalating(size, depth)
        }
    }

    // MARK: Ways

    private mutating func sequence(_ size: Int, _ depth: Int) -> Block {
        let first = block(size / 2, depth: depth)
        let second = block(size - size / 2, depth: depth)
        flow(first.exit, second.entry)
        return Block(entry: first.entry, exit: second.exit)
    }

    private mutating func choice(_ size: Int, _ depth: Int) -> Block {
        let fallback = newID()
        let split = add("exclusiveGateway", "default=\"\(fallback)\"")
        let merge = add("exclusiveGateway")
        let ways = [block(size / 2, depth: depth + 1), block(size / 2, depth: depth + 1)]
        flow(split, ways[0].entry, condition: "=modulo(r, 2) = 0")
        flow(split, ways[1].entry, id: fallback)
        for way in ways { flow(way.exit, merge) }
        return Block(entry: split, exit: merge)
    }

    private mutating func inclusive(_ size: Int, _ depth: Int) -> Block {
        let fallback = newID()
        let split = add("inclusiveGateway", "default=\"\(fallback)\"")
        let join = add("inclusiveGateway")
        let ways = (0..<3).map { _ in block(size / 3, depth: depth + 1) }
        flow(split, ways[0].entry, condition: "=modulo(r, 2) = 0")
        flow(split, ways[1].entry, condition: "=modulo(r, 3) = 0")
        flow(split, ways[2].entry, id: fallback)
        for way in ways { flow(way.exit, join) }
        return Block(entry: split, exit: join)
    }

    private mutating func parallel(_ size: Int, _ depth: Int) -> Block {
        let split = add("parallelGateway")
        let join = add("parallelGateway")
        let count = 2 + random.next(below: 3)
        for _ in 0..<count {
            let way = block(size / count, depth: depth + 1)
            flow(split, way.entry)
            flow(way.exit, join)
        }
        return Block(entry: split, exit: join)
    }

    /// Goes round twice. Several that go round side by side share the counter, and could keep each other inside for
    /// ever: so a counter that has come far lets everybody out.
    private mutating func loop(_ size: Int, _ depth: Int) -> Block {
        let before = add("manualTask")
        let counter = "c\(before)"
        let entry = add("exclusiveGateway")
        let script = "<zeebe:script expression=\"=if \(counter) = null then 1 else \(counter) + 1\""
        let step = add("scriptTask", extensions: script + " resultVariable=\"\(counter)\"/>")
        let inside = block(size, depth: depth + 1)
        let onwards = newID()
        let exit = add("exclusiveGateway", "default=\"\(onwards)\"")
        let after = add("manualTask")
        flow(before, entry)
        flow(entry, step)
        flow(step, inside.entry)
        flow(inside.exit, exit)
        flow(exit, entry, condition: "=if \(counter) &gt; 20 then false else modulo(\(counter), 2) != 0")
        flow(exit, after, id: onwards)
        return Block(entry: before, exit: after)
    }

    private mutating func race() -> Block {
        let gateway = add("eventBasedGateway")
        let merge = add("exclusiveGateway")
        let events = [
            "<messageEventDefinition messageRef=\"go\"/>", "<signalEventDefinition signalRef=\"alarm\"/>",
            condition("=r = 6"), timer("timeDuration", "PT3M"),
        ]
        for event in events.shuffled(using: &random).prefix(2 + random.next(below: 3)) {
            let id = add("intermediateCatchEvent", inside: event)
            flow(gateway, id)
            flow(id, merge)
        }
        return Block(entry: gateway, exit: merge)
    }

    /// A gateway for two of three ways. In a scope of its own: what comes too late is used up there.
    private mutating func complex(_ size: Int, _ depth: Int) -> Block {
        let inside = inside { model in
            let start = model.add("startEvent")
            let split = model.add("parallelGateway")
            model.flow(start, split)
            let activation = "<activationCondition>=activationCount &gt;= 2</activationCondition>"
            let join = model.add("complexGateway", inside: activation)
            for _ in 0..<3 {
                let way = model.block(size / 3, depth: depth + 2)
                model.flow(split, way.entry)
                model.flow(way.exit, join)
            }
            model.flow(join, model.add("endEvent"))
            if model.random.chance(50) {
                model.flow(join, model.add("endEvent"), condition: "=waitingForStart = false")
            }
        }
        let id = add("subProcess", inside: inside)
        return Block(entry: id, exit: id)
    }

    private mutating func link(_ size: Int, _ depth: Int) -> Block {
        let before = block(size / 2, depth: depth)
        let after = block(size / 2, depth: depth)
        let name = newID()
        let link = "<linkEventDefinition name=\"\(name)\"/>"
        flow(before.exit, add("intermediateThrowEvent", inside: link))
        flow(add("intermediateCatchEvent", inside: link), after.entry)
        return Block(entry: before.entry, exit: after.exit)
    }

    // MARK: Scopes

    private mutating func subProcess(_ size: Int, _ depth: Int) -> Block {
        let inside = marker(25) + scope(size, depth: depth + 1)
        let extensions = mapping(outputs: ["s": "=r"]) + someListeners()
        let id = add("subProcess", extensions: extensions, inside: inside)
        return Block(entry: id, exit: id)
    }

    /// An activity with boundary events of all kinds.
    mutating func interruptible(_ size: Int, _ depth: Int) -> Block {
        let isTask = random.chance(40)
        let host = isTask ? work().entry : callsOthers && random.chance(30) ? call() : subProcess(size, depth).entry
        let merge = add("exclusiveGateway")
        flow(host, merge)
        let attached = "attachedToRef=\"\(host)\""
        var definitions = [
            (timer("timeDuration", "PT2M"), 40), ("<messageEventDefinition messageRef=\"go\"/>", 25),
            ("<errorEventDefinition errorRef=\"e\"/>", 60), (condition("=r = 7"), 20),
            ("<signalEventDefinition signalRef=\"alarm\"/>", 25),
        ]
        if !isTask { definitions.append(("<escalationEventDefinition/>", 30)) }
        for (definition, chance) in definitions where random.chance(chance) {
            // One that stays open for messages would take them from all that wait inside.
            let isOpen = !definition.contains("error") && !definition.contains("message") && random.chance(40)
            guard isOpen else {
                let withoutEvent = content
                flow(add("boundaryEvent", attached, inside: definition), merge)
                if definition.contains("message"), varies("event", at: host) { content = withoutEvent }
                continue
            }
            let definition = definition.replacing("timeDuration>PT2M", with: "timeCycle>R2/PT1M")
                .replacing("</timeDuration>", with: "</timeCycle>")
            let way = work()
            flow(add("boundaryEvent", "\(attached) cancelActivity=\"false\"", inside: definition), way.entry)
            if !isAdHoc { flow(way.exit, add("endEvent")) }
        }
        return Block(entry: host, exit: merge)
    }

    /// A sub-process that throws an escalation, and maybe an error at its end.
    private mutating func escalating(_ size: Int, _ depth: Int) -> Block {
        let inside = inside { model in
            let start = model.add("startEvent")
            let first = model.block(size / 2, depth: depth + 2)
            let thrown = model.add(
                "intermediateThrowEvent",
                inside: "<escalationEventDefinition escalationRef=\"late\"/>"
            )
            let second = model.block(size / 2, depth: depth + 2)
            let isError = model.random.chance(40)
            let end = model.add("endEvent", inside: isError ? "<errorEventDefinition errorRef=\"e\"/>" : "")
            model.flow(start, first.entry)
            model.flow(first.exit, thrown)
            model.flow(thrown, second.entry)
            model.flow(second.exit, end)
        }
        let host = add("subProcess", inside: marker(15) + inside)
        let merge = add("exclusiveGateway")
        flow(host, merge)
        let attached = "attachedToRef=\"\(host)\""
        flow(add("boundaryEvent", attached, inside: "<errorEventDefinition/>"), merge)
        let definition = "<escalationEventDefinition escalationRef=\"late\"/>"
        if random.chance(50) {
            flow(add("boundaryEvent", attached, inside: definition), merge)
        } else if random.chance(50) {
            let way = work()
            flow(add("boundaryEvent", "\(attached) cancelActivity=\"false\"", inside: definition), way.entry)
            if !isAdHoc { flow(way.exit, add("endEvent")) }
        }
        return Block(entry: host, exit: merge)
    }

    // MARK: Undoing

    /// An activity that can be undone.
    mutating func undoable() -> String {
        let task = random.chance(70) ? work().entry : add("manualTask", inside: marker(30))
        let withoutHandler = content
        let event = add(
            "boundaryEvent",
            "attachedToRef=\"\(task)\"",
            extensions: random.chance(15) ? listeners(["end"]) : "",
            inside: "<compensateEventDefinition/>"
        )
        let handler = add(
            "serviceTask",
            "isForCompensation=\"true\"",
            extensions: "<zeebe:taskDefinition type=\"work\"/>",
            inside: marker(15)
        )
        content += "<association id=\"\(newID())\" sourceRef=\"\(event)\" targetRef=\"\(handler)\"/>\n"
        if varies("handler", at: task) { content = withoutHandler }
        return task
    }

    mutating func compensated(_ size: Int, _ depth: Int) -> Block {
        let task = undoable()
        let inside = block(size, depth: depth)
        let reference = random.chance(40) && !varies("handler", at: task) ? "activityRef=\"\(task)\"" : ""
        let undo = add("intermediateThrowEvent", inside: "<compensateEventDefinition \(reference)/>")
        flow(task, inside.entry)
        flow(inside.exit, undo)
        return Block(entry: task, exit: undo)
    }

    private mutating func transaction(_ size: Int, _ depth: Int) -> Block {
        let inside = inside { model in
            let start = model.add("startEvent")
            let task = model.undoable()
            let inside = model.block(size, depth: depth + 2)
            let onwards = model.newID()
            let choice = model.add("exclusiveGateway", "default=\"\(onwards)\"")
            let cancel = model.add("endEvent", inside: "<cancelEventDefinition/>")
            model.noteEnder(cancel)
            model.flow(start, task)
            model.flow(task, inside.entry)
            model.flow(inside.exit, choice)
            model.flow(choice, cancel, condition: "=modulo(r, 2) = 0")
            model.flow(choice, model.add("endEvent"), id: onwards)
        }
        let host = add("transaction", inside: marker(20) + inside)
        let merge = add("exclusiveGateway")
        flow(host, merge)
        let attached = "attachedToRef=\"\(host)\""
        flow(add("boundaryEvent", attached, inside: "<cancelEventDefinition/>"), merge)
        if random.chance(50) { flow(add("boundaryEvent", attached, inside: "<errorEventDefinition/>"), merge) }
        return Block(entry: host, exit: merge)
    }

    // MARK: Ad-hoc

    private mutating func adHoc(_ size: Int, _ depth: Int) -> Block {
        var roots: [String] = []
        var inside = inside { model in
            model.isAdHoc = true
            // At least one activity.
            for way in [model.work(), model.block(size, depth: depth + 2)] {
                roots.append(way.entry)
                if model.random.chance(30) { model.flow(way.exit, model.work().entry) }
            }
            if model.random.chance(30) { model.eventSubProcesses() }
        }
        let output = random.chance(50) ? "outputCollection=\"o\" outputElement=\"=x\"" : ""
        let list = (roots + roots.prefix(random.next(below: 2))).map { "&quot;\($0)&quot;" }.joined(separator: ",")
        let extensions: String
        if random.chance(25) {
            extensions = "<zeebe:taskDefinition type=\"agent\"/><zeebe:adHoc \(output)/>"
        } else {
            extensions = "<zeebe:adHoc activeElementsCollection=\"=[\(list)]\" \(output)/>"
            if random.chance(40) { inside += "<completionCondition>=r &gt;= 3 or r &lt; 3</completionCondition>" }
        }
        let attribute = random.chance(30) ? "cancelRemainingInstances=\"false\"" : ""
        let id = add("adHocSubProcess", attribute, extensions: extensions, inside: marker(15) + inside)
        return Block(entry: id, exit: id)
    }

    // MARK: Leaves

    mutating func leaf() -> Block {
        let id: String
        switch random.next(below: 18) {
        case 0: id = add("manualTask", extensions: mapping(outputs: ["m": "=1"]), inside: marker(15))
        case 1:
            let script = "<zeebe:script expression=\"=r + 1\" resultVariable=\"r\"/>"
            id = add("scriptTask", extensions: script, inside: marker(15))
        case 2: id = add("userTask", extensions: "<zeebe:userTask/>" + taskListeners(), inside: marker(15))
        case 3:
            id = add("intermediateCatchEvent", extensions: someListeners(), inside: timer("timeDuration", "PT1M"))
        case 4: id = add("receiveTask", "messageRef=\"go\"", extensions: someListeners(), inside: marker(15))
        case 5 where callsOthers: id = call()
        case 6: id = add("intermediateCatchEvent", inside: "<signalEventDefinition signalRef=\"alarm\"/>")
        case 7: id = add("intermediateCatchEvent", inside: condition("=r = 5"))
        case 8: id = add("intermediateThrowEvent", inside: "<signalEventDefinition signalRef=\"alarm\"/>")
        case 9:
            id = add("intermediateThrowEvent", inside: "<escalationEventDefinition escalationRef=\"late\"/>")
        case 10:
            let both = "<messageEventDefinition messageRef=\"go\"/><signalEventDefinition signalRef=\"alarm\"/>"
            let attribute = random.chance(50) ? "parallelMultiple=\"true\"" : ""
            id = add("intermediateCatchEvent", attribute, inside: both)
        case 11: id = add("intermediateThrowEvent", inside: "<compensateEventDefinition/>")
        default: return work()
        }
        return Block(entry: id, exit: id)
    }

    /// A task for a worker.
    mutating func work() -> Block {
        let mapping = random.chance(30) ? mapping(inputs: ["given": "=r"], outputs: ["taken": "=given"]) : ""
        let extensions = "<zeebe:taskDefinition type=\"work\"/>" + mapping + someListeners()
        let id = add("serviceTask", extensions: extensions, inside: marker(15))
        return Block(entry: id, exit: id)
    }

    private mutating func call() -> String {
        let extensions = "<zeebe:calledElement processId=\"called\"/>" + someListeners()
        return add("callActivity", extensions: extensions, inside: marker(15))
    }

    // MARK: Parts of elements

    /// Makes an activity one that is done several times, now and then.
    mutating func marker(_ chance: Int) -> String {
        guard random.chance(chance) else { return "" }
        if random.chance(30) {
            let attribute = random.chance(50) ? "testBefore=\"true\"" : ""
            return "<standardLoopCharacteristics \(attribute) loopMaximum=\"3\"><loopCondition>=loopCounter &lt; 2"
                + "</loopCondition></standardLoopCharacteristics>"
        }
        let order = random.chance(50) ? "isSequential=\"true\"" : ""
        let condition =
            random.chance(30) ? "<completionCondition>=numberOfCompletedInstances &gt; 1</completionCondition>" : ""
        return "<multiInstanceLoopCharacteristics \(order)><extensionElements><zeebe:loopCharacteristics "
            + "inputCollection=\"=[1,2,3]\" inputElement=\"i\" outputCollection=\"o\" outputElement=\"=x\"/>"
            + "</extensionElements>\(condition)</multiInstanceLoopCharacteristics>"
    }

    mutating func someListeners() -> String {
        guard random.chance(12) else { return "" }
        return listeners(random.chance(30) ? ["start", "end"] : random.chance(50) ? ["start"] : ["end"])
    }

    private mutating func taskListeners() -> String {
        let events = ["creating", "assigning", "updating", "completing", "canceling"].filter { _ in random.chance(20) }
        let list = events.map { "<zeebe:taskListener eventType=\"\($0)\" type=\"work\"/>" }
        return list.isEmpty ? "" : "<zeebe:taskListeners>\(list.joined())</zeebe:taskListeners>"
    }

    func listeners(_ events: [String]) -> String {
        let list = events.map { "<zeebe:executionListener eventType=\"\($0)\" type=\"work\"/>" }
        return "<zeebe:executionListeners>\(list.joined())</zeebe:executionListeners>"
    }

    private func mapping(inputs: KeyValuePairs<String, String> = [:], outputs: KeyValuePairs<String, String>) -> String
    {
        "<zeebe:ioMapping>"
            + inputs.map { "<zeebe:input source=\"\($0.value)\" target=\"\($0.key)\"/>" }.joined()
            + outputs.map { "<zeebe:output source=\"\($0.value)\" target=\"\($0.key)\"/>" }.joined()
            + "</zeebe:ioMapping>"
    }

    func timer(_ kind: String, _ text: String) -> String {
        "<timerEventDefinition><\(kind)>\(text)</\(kind)></timerEventDefinition>"
    }

    func condition(_ text: String) -> String {
        "<conditionalEventDefinition><condition>\(text)</condition></conditionalEventDefinition>"
    }
}
