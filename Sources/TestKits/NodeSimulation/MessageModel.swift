import Basics
import ProcessEngine

/// A random process that waits for messages in every way. Its instances need the variables `first` and `second`, which
/// are their correlation keys.
struct MessageModel {
    /// A part of a process, with one way in and one way out.
    private typealias Block = (entry: String, exit: String)

    static let names = ["a", "b", "c"]
    /// Those of called processes. A message that reaches a caller and its callee at once is a named exception.
    static let calledNames = ["x", "y"]
    static let start = "begin"
    static let signal = "bell"
    static let jobType = "work"

    private var random: SplitMix64
    /// Whether it has one correlation key and no calls.
    private let isPlain: Bool
    private var names = MessageModel.names
    private var calledID: String?
    private var lastNumber = 0
    private var text = ""
    private var ids: [String] = []

    /// The process, to be deployed under any id.
    struct Template {
        fileprivate let contents: String
        /// The process that it calls; empty if there is none.
        fileprivate let called: String
        /// Of its elements and flows.
        let ids: [String]

        /// The elements that a modification can activate.
        var activities: [String] {
            let kinds = ["scope", "serviceTask", "scriptTask", "receiveTask", "callActivity", "eventBasedGateway"]
            return self.ids.filter { id in !id.contains("-") && kinds.contains { id.hasPrefix($0) } }
        }

        /// - Parameter file: a new name makes a new version.
        func resource(_ id: String, file: String, withCalled: Bool = false) -> DeploymentResource {
            let text = MessageModel.process(id, self.contents) + (withCalled ? self.called : "")
            return MessageModel.resource(file, processes: text)
        }
    }

    /// - Parameter isStarted: whether the message `start` starts it.
    static func template(_ id: String, seed: UInt64, isPlain: Bool, isStarted: Bool) -> Template {
        var model = MessageModel(random: SplitMix64(seed: seed), isPlain: isPlain)
        model.calledID = isPlain ? nil : "\(id)-called"
        let start = isStarted ? "<messageEventDefinition messageRef=\"\(Self.start)\"/>" : ""
        let contents = model.processContents(start: start, depth: 2)
        let ids = model.ids
        var called = ""
        if let calledID = exchange(&model.calledID, with: nil) {
            model.names = Self.calledNames
            called = Self.process(calledID, model.processContents(start: "", depth: 1))
        }
        return Template(contents: contents, called: called, ids: ids)
    }

    private static func resource(_ file: String, processes: String) -> DeploymentResource {
        var messages = ""
        for name in Self.names + Self.calledNames {
            for key in ["first", "second"] {
                messages += "<message id=\"\(name)-\(key)\" name=\"\(name)\"><extensionElements>"
                messages += "<zeebe:subscription correlationKey=\"=\(key)\"/></extensionElements></message>"
            }
        }
        let text = """
            <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" \
            xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">\(processes)\(messages)\
            <message id="\(Self.start)" name="\(Self.start)"/><signal id="\(Self.signal)" name="\(Self.signal)"/>\
            </definitions>
            """
        return DeploymentResource(name: "\(file).bpmn", content: Array(text.utf8))
    }

    private static func process(_ id: String, _ contents: String) -> String {
        "<process id=\"\(id)\" isExecutable=\"true\">\(contents)</process>"
    }

    private mutating func processContents(start: String, depth: Int) -> String {
        let handled = self.random.next(below: 2) == 0 ? self.messages(1)[0] : nil
        self.contents(start: start, handling: handled, depth: depth, length: depth + 2)
        return exchange(&self.text, with: "")
    }

    /// - Parameter handled: the message of its event sub-process, if it has one.
    private mutating func contents(start: String, handling handled: String?, depth: Int, length: Int) {
        var last = self.add("startEvent", inside: start)
        for _ in 0..<length {
            let block = self.block(depth: depth)
            self.connect(last, block.entry)
            last = block.exit
        }
        self.connect(last, self.add("endEvent"))
        guard let handled else { return }
        self.text += "<subProcess id=\"\(self.newID("handler"))\" triggeredByEvent=\"true\">"
        let interrupts = self.random.next(below: 4) == 0
        let event = self.add("startEvent", "isInterrupting=\"\(interrupts)\"", inside: Self.definition(handled))
        let block = self.block(depth: 0)
        self.connect(event, block.entry)
        self.connect(block.exit, self.add("endEvent"))
        self.text += "</subProcess>"
    }

    private mutating func block(depth: Int) -> Block {
        let messages = self.messages(2)
        switch self.random.next(below: depth > 0 ? 12 : 8) {
        case 0: return self.single(self.script())
        case 1: return self.single(self.task())
        case 2: return self.bounded(self.task(), by: messages[0])
        case 3, 4: return self.single(self.add("intermediateCatchEvent", inside: Self.definition(messages[0])))
        case 5:
            let events = messages.map { self.single(self.add("intermediateCatchEvent", inside: Self.definition($0))) }
            return self.branch("eventBasedGateway", into: events, joinedBy: "exclusiveGateway")
        case 6:
            let loop =
                "<multiInstanceLoopCharacteristics isSequential=\"\(self.random.next(below: 2) == 0)\">"
                + "<extensionElements><zeebe:loopCharacteristics inputCollection=\"=[1, 2]\"/></extensionElements>"
                + "</multiInstanceLoopCharacteristics>"
            return self.single(self.add("receiveTask", "messageRef=\"\(messages[0])\"", inside: loop))
        case 7:
            let signal = "<signalEventDefinition signalRef=\"\(Self.signal)\"/>"
            return self.single(self.add("intermediateCatchEvent", inside: signal))
        case 8:
            let branches = [self.block(depth: depth - 1), self.block(depth: depth - 1)]
            return self.branch("parallelGateway", into: branches, joinedBy: "parallelGateway")
        case 9 where self.calledID != nil:
            let called = "<zeebe:calledElement processId=\"\(self.calledID ?? "")\"/>"
            let call = self.add("callActivity", inside: "<extensionElements>\(called)</extensionElements>")
            return self.bounded(call, by: messages[0])
        default:
            let id = self.newID("scope")
            self.text += "<subProcess id=\"\(id)\">"
            let handled = self.random.next(below: 2) == 0 ? messages[1] : nil
            self.contents(start: "", handling: handled, depth: depth - 1, length: 1 + self.random.next(below: 2))
            self.text += "</subProcess>"
            return self.bounded(id, by: messages[0])
        }
    }

    private func single(_ id: String) -> Block { (id, id) }

    private mutating func branch(_ split: String, into branches: [Block], joinedBy join: String) -> Block {
        let block = (entry: self.add(split), exit: self.add(join))
        for branch in branches {
            self.connect(block.entry, branch.entry)
            self.connect(branch.exit, block.exit)
        }
        return block
    }

    private mutating func bounded(_ activity: String, by message: String) -> Block {
        let interrupts = self.random.next(below: 2) == 0
        let attributes = "attachedToRef=\"\(activity)\" cancelActivity=\"\(interrupts)\""
        let event = self.add("boundaryEvent", attributes, inside: Self.definition(message))
        let script = self.script()
        self.connect(event, script)
        guard interrupts else { return self.single(activity) }
        let join = self.add("exclusiveGateway")
        self.connect(activity, join)
        self.connect(script, join)
        return (activity, join)
    }

    private mutating func task() -> String {
        let definition = "<zeebe:taskDefinition type=\"\(Self.jobType)\"/>"
        return self.add("serviceTask", inside: "<extensionElements>\(definition)</extensionElements>")
    }

    /// Its result shows which message came last.
    private mutating func script() -> String {
        let script = "<zeebe:script expression=\"=value\" resultVariable=\"seen\(self.lastNumber)\"/>"
        return self.add("scriptTask", inside: "<extensionElements>\(script)</extensionElements>")
    }

    /// The ids of messages with different names.
    private mutating func messages(_ count: Int) -> [String] {
        let first = self.random.next(below: self.names.count)
        return (first..<(first + count)).map { place in
            let key = self.isPlain || self.random.next(below: 3) > 0 ? "first" : "second"
            return "\(self.names[place % self.names.count])-\(key)"
        }
    }

    private static func definition(_ message: String) -> String {
        "<messageEventDefinition messageRef=\"\(message)\"/>"
    }

    private mutating func newID(_ kind: String) -> String {
        self.lastNumber += 1
        let id = "\(kind)\(self.lastNumber)"
        self.ids.append(id)
        return id
    }

    private mutating func add(_ kind: String, _ attributes: String = "", inside: String = "") -> String {
        let id = self.newID(kind)
        self.text += "<\(kind) id=\"\(id)\" \(attributes)>\(inside)</\(kind)>"
        return id
    }

    private mutating func connect(_ source: String, _ target: String) {
        self.ids.append("\(source)-\(target)")
        self.text += "<sequenceFlow id=\"\(source)-\(target)\" sourceRef=\"\(source)\" targetRef=\"\(target)\"/>"
    }
}
