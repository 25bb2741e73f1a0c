import Basics
import ProcessEngine

/// Makes models of nested blocks, each with one way in and one way out, so that every instance can end.
///
/// Each block is drawn from a seed of its own: one of them may be left out, and the others stay as they are.
struct RandomModel {
    /// A part of the model with one way in and one way out.
    struct Block: Hashable {
        var entry: String
        var exit: String
    }

    /// A file with the process `main`, which may call the process `called`.
    struct File {
        var text: String
        /// Seeds of the blocks, the outer ones first.
        var seeds: [UInt64]
        /// Blocks that are left as often as they are entered, whatever happens, if their scope completes.
        var blocks: Set<Block>
        /// End events that end everything beside them.
        var enders: Set<String>
        /// For each task with an exclusion, the one whose approver it excludes.
        var reviews: [String: String]
    }

    var random: SplitMix64
    /// What is inside the scope that is being written.
    var content = ""
    /// Whether that is an ad-hoc sub-process, where nothing begins or ends by itself.
    var isAdHoc = false
    let callsOthers: Bool
    /// Nil for plain BPMN. Otherwise there are regions, service nodes, webhooks, types and exclusions too.
    let variation: Variation?
    var reviews: [String: String] = [:]
    private var count: Int
    private let omitted: Set<UInt64>
    private var seeds: [UInt64] = []
    private var blocks: Set<Block> = []
    private var enders: Set<String> = []

    /// - Parameters:
    ///   - omitted: seeds of blocks that become a task which does nothing.
    ///   - name: of the process; another one makes another version.
    static func file(
        seed: UInt64,
        without omitted: Set<UInt64> = [],
        name: String = "first",
        variation: Variation? = nil
    ) -> File {
        var main = RandomModel(seed: seed, count: 0, without: omitted, callsOthers: true, variation)
        var called = RandomModel(
            seed: seed &+ 1_000_000_007,
            count: 10_000,
            without: omitted,
            callsOthers: false,
            variation
        )
        let text = """
            <?xml version="1.0"?>
            <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" \
            xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" xmlns:thalweg="urn:thalweg:bpmn:1" targetNamespace="t">
            \(main.process("main", name: name, size: 14))
            \(called.process("called", name: name, size: 4))
            <message id="go" name="go"><extensionElements><zeebe:subscription correlationKey="=key"/></extensionElements>\
            </message>
            <signal id="alarm" name="alarm"/>
            <error id="e" errorCode="E"/>
            <escalation id="late" escalationCode="late"/>
            \(variation?.declarations ?? "")
            </definitions>
            """
        return File(
            text: variation?.renamed(text) ?? text,
            seeds: main.seeds + called.seeds,
            blocks: main.blocks.union(called.blocks),
            enders: main.enders.union(called.enders),
            reviews: main.reviews
        )
    }

    private init(seed: UInt64, count: Int, without omitted: Set<UInt64>, callsOthers: Bool, _ variation: Variation?) {
        self.variation = variation
        self.random = SplitMix64(seed: seed)
        self.count = count
        self.omitted = omitted
        self.callsOthers = callsOthers
    }

    private mutating func process(_ id: String, name: String, size: Int) -> String {
        let events = [["end"], ["start"], ["start", "end"], ["cancel"]].randomElement(using: &random) ?? []
        let listener = random.chance(20) ? listeners(events) : ""
        return """
            <process id="\(id)" name="\(name)" isExecutable="true">\(wrapped(listener))
            \(variation == nil ? "" : "<dataObject id=\"\(id)-r\" name=\"r\" itemSubjectRef=\"item\"/>")
            \(scope(size, depth: 0))
            </process>
            """
    }

    // MARK: Scopes

    /// What is inside a process or sub-process.
    mutating func scope(_ size: Int, depth: Int) -> String {
        inside { model in
            let start = model.add("startEvent")
            let first = model.block(size, depth: depth + 1)
            model.flow(start, first.entry)
            model.end(first, depth: depth)
            if model.random.chance(30) { model.eventSubProcesses() }
        }
    }

    /// What a closure writes, apart from all else.
    mutating func inside(_ write: (inout RandomModel) -> Void) -> String {
        let outer = (content, isAdHoc)
        (content, isAdHoc) = ("", false)
        write(&self)
        defer { (content, isAdHoc) = outer }
        return content
    }

    private mutating func end(_ last: Block, depth: Int) {
        guard random.chance(15) else {
            let definition = random.chance(10) ? "<signalEventDefinition signalRef=\"alarm\"/>" : ""
            return flow(last.exit, add("endEvent", inside: definition))
        }
        // Two ways that race: one of them ends the scope.
        let split = add("parallelGateway")
        flow(last.exit, split)
        for definition in ["<terminateEventDefinition/>", ""] {
            let way = block(2, depth: depth + 1)
            flow(split, way.entry)
            let extensions = random.chance(20) ? listeners(["start"]) : ""
            let end = add("endEvent", extensions: extensions, inside: definition)
            if !definition.isEmpty { enders.insert(end) }
            flow(way.exit, end)
        }
    }

    /// Beside the rest of a scope: each ends it or not.
    mutating func eventSubProcesses() {
        let definitions = [
            timer("timeDuration", "PT3M"), "<messageEventDefinition messageRef=\"go\"/>",
            "<errorEventDefinition errorRef=\"e\"/>", condition("=r = 8"),
            "<signalEventDefinition signalRef=\"alarm\"/>", "<escalationEventDefinition escalationRef=\"late\"/>",
        ]
        for definition in definitions.shuffled(using: &random).prefix(random.chance(30) ? 2 : 1) {
            // One that stays open for messages would take them from all that wait inside.
            let isOpen = !definition.contains("error") && !definition.contains("message") && random.chance(50)
            let content = inside { model in
                let attribute = isOpen ? "isInterrupting=\"false\"" : ""
                let start = model.add("startEvent", attribute, inside: definition)
                let way = model.work()
                model.flow(start, way.entry)
                model.flow(way.exit, model.add("endEvent"))
            }
            _ = add("subProcess", "triggeredByEvent=\"true\"", inside: content)
        }
    }

    mutating func noteEnder(_ id: String) { enders.insert(id) }

    // MARK: Elements

    mutating func newID() -> String {
        count += 1
        return "n\(count)"
    }

    mutating func add(
        _ tag: String,
        _ attributes: String = "",
        extensions: String = "",
        inside: String = "",
        id: String? = nil
    ) -> String {
        let id = id ?? newID()
        content += "<\(tag) id=\"\(id)\" \(attributes)>\(wrapped(extensions))\(inside)</\(tag)>\n"
        return id
    }

    private func wrapped(_ extensions: String) -> String {
        extensions.isEmpty ? "" : "<extensionElements>\(extensions)</extensionElements>"
    }

    mutating func flow(_ source: String, _ target: String, condition: String? = nil, id: String? = nil) {
        let inside = condition.map { "<conditionExpression>\($0)</conditionExpression>" } ?? ""
        let id = id ?? newID()
        content +=
            "<sequenceFlow id=\"\(id)\" sourceRef=\"\(source)\" targetRef=\"\(target)\">\(inside)</sequenceFlow>\n"
    }

    // MARK: Blocks

    /// A block of about so many others.
    mutating func block(_ size: Int, depth: Int) -> Block {
        let seed = random.next()
        seeds.append(seed)
        if omitted.contains(seed) {
            let id = add("manualTask")
            return Block(entry: id, exit: id)
        }
        let outer = random
        random = SplitMix64(seed: seed)
        defer { random = outer }
        guard variation == nil else { return varied(seed) { $0.adaptive(size, depth: depth) } }
        let block = size > 1 && depth < 6 ? compound(size - 1, depth: depth) : leaf()
        blocks.insert(block)
        return block
    }
}
