/// The processes that the engine is measured with.
enum EngineModels {
    /// How many gateways `choices` and `passes` have one after the other.
    static let gatewayCount = 100

    static let file = """
        <?xml version="1.0"?>
        <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" \
        xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="bench">
        \(process("task", "<serviceTask id=\"work\">\(job)</serviceTask>", inside: ["work"]))
        \(LoopKind.allCases.map { process($0.rawValue, $0.activity, inside: ["\($0)-each"]) }.joined(separator: "\n"))
        \(chain("choices", condition: "=amount &gt; 100 and customer.kind = &quot;new&quot;"))
        \(chain("passes", condition: nil))
        \(process("listen", signalCatch, inside: ["wait"]))<signal id="go" name="go"/>
        </definitions>
        """

    private static let signalCatch =
        "<intermediateCatchEvent id=\"wait\"><signalEventDefinition signalRef=\"go\"/></intermediateCatchEvent>"

    fileprivate static let job = "<extensionElements><zeebe:taskDefinition type=\"work\"/></extensionElements>"

    /// One element after the other between a start and an end. The ids get the name of the process.
    private static func process(_ id: String, _ elements: String, inside: [String]) -> String {
        let places = ["\(id)-start"] + inside + ["\(id)-end"]
        let flows = zip(places, places.dropFirst()).enumerated().map { number, ends in
            "<sequenceFlow id=\"\(id)-f\(number)\" sourceRef=\"\(ends.0)\" targetRef=\"\(ends.1)\"/>"
        }
        return """
            <process id="\(id)" isExecutable="true"><startEvent id="\(id)-start"/>\(elements)<endEvent id="\(id)-end"/>
            \(flows.joined(separator: "\n"))</process>
            """
    }

    /// A chain of exclusive gateways, each with a false condition or none.
    private static func chain(_ id: String, condition: String?) -> String {
        var content = "<startEvent id=\"\(id)-start\"/><endEvent id=\"\(id)-end\"/>"
        if condition != nil { content += "<endEvent id=\"\(id)-other\"/>" }
        var last = "\(id)-start"
        for number in 0..<Self.gatewayCount {
            let gateway = "\(id)-g\(number)"
            content += "<sequenceFlow id=\"\(id)-f\(number)\" sourceRef=\"\(last)\" targetRef=\"\(gateway)\"/>"
            content += "<exclusiveGateway id=\"\(gateway)\""
            if let condition {
                content += " default=\"\(id)-f\(number + 1)\"/><sequenceFlow id=\"\(id)-c\(number)\" "
                content += "sourceRef=\"\(gateway)\" targetRef=\"\(id)-other\">"
                content += "<conditionExpression>\(condition)</conditionExpression></sequenceFlow>"
            } else {
                content += "/>"
            }
            last = gateway
        }
        content += "<sequenceFlow id=\"\(id)-f\(Self.gatewayCount)\" sourceRef=\"\(last)\" targetRef=\"\(id)-end\"/>"
        return "<process id=\"\(id)\" isExecutable=\"true\">\(content)</process>"
    }
}

/// Kinds of multi-instance activity.
enum LoopKind: String, CaseIterable {
    /// Manual tasks, which need no worker.
    case steps
    case scripts
    /// Sub-processes with something in them.
    case scopes
    /// Parallel service tasks.
    case tasks
    /// The same, each of which adds a result to a list.
    case results
    /// The same with a completion condition.
    case conditions
    /// Service tasks one after the other.
    case sequence

    var title: String {
        switch self {
        case .steps: "manual tasks"
        case .scripts: "script tasks with results"
        case .scopes: "sub-processes"
        case .tasks: "service tasks with their jobs"
        case .results: "service tasks with results"
        case .conditions: "service tasks with a completion condition"
        case .sequence: "service tasks one after the other"
        }
    }

    var hasJobs: Bool { [.tasks, .results, .conditions, .sequence].contains(self) }

    fileprivate var activity: String {
        let id = "id=\"\(self)-each\""
        switch self {
        case .steps: return "<task \(id)>\(self.loop)</task>"
        case .scripts:
            let script = "<zeebe:script expression=\"=item * 2\" resultVariable=\"result\"/>"
            return "<scriptTask \(id)><extensionElements>\(script)</extensionElements>\(self.loop)</scriptTask>"
        case .scopes:
            let flow = "<sequenceFlow id=\"inside\" sourceRef=\"begin\" targetRef=\"end\"/>"
            return "<subProcess \(id)>\(self.loop)<startEvent id=\"begin\"/><endEvent id=\"end\"/>\(flow)</subProcess>"
        case .tasks, .results, .conditions, .sequence:
            return "<serviceTask \(id)>\(EngineModels.job)\(self.loop)</serviceTask>"
        }
    }

    private var loop: String {
        var attributes = "inputCollection=\"=items\" inputElement=\"item\""
        if self == .results { attributes += " outputCollection=\"results\" outputElement=\"=item + 1\"" }
        if self == .scripts { attributes += " outputCollection=\"results\" outputElement=\"=result\"" }
        let condition = "<completionCondition>=numberOfCompletedInstances &lt; 0</completionCondition>"
        return """
            <multiInstanceLoopCharacteristics isSequential="\(self == .sequence)"><extensionElements>\
            <zeebe:loopCharacteristics \(attributes)/></extensionElements>\(self == .conditions ? condition : "")\
            </multiInstanceLoopCharacteristics>
            """
    }
}
