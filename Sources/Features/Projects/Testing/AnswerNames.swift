import BPMNModel
import Basics
import JSON
import ProcessEngine

/// The names under which a test of a project can give answers. Another name is a mistake, by which the case under test
/// would never happen.
struct AnswerNames {
    private struct Names {
        var known: Set<String> = []
        /// Whether an expression or a broker supplies further ones.
        var isOpen = false

        mutating func add(_ name: ModelExpression?) {
            if case .literal(let text)? = name { known.insert(text) } else if name != nil { isOpen = true }
        }
    }

    private var jobs = Names()
    private var tasks = Names()
    private var processes = Names()
    private var decisions = Names()

    /// - Parameter services: the documents of the service descriptions.
    init(models: [ProcessModel], decisionIDs: [String], services: [JSONValue]) {
        processes.known = Set(models.map(\.id))
        decisions.known = Set(decisionIDs)
        for element in models.flatMap(\.elements) {
            if element.job != nil || element.isServiceNode { jobs.known.insert(element.id) }
            if element.kind == .userTask { tasks.known.insert(element.id) }
            for job in [element.job] + element.listeners.map(\.job) { jobs.add(job?.type) }
            processes.add(element.calledElement?.processID)
            decisions.add(element.calledDecision?.link.id)
            if let decision = element[extension: "serviceNode"]?.child("selection")?["decision"] {
                decisions.known.insert(decision)
            }
            if let broker = element[extension: "serviceNode"]?["broker"], broker != "default" {
                jobs.known.insert("thalweg.broker:" + broker)
                jobs.isOpen = true
                processes.isOpen = true
            }
        }
        for provider in services.flatMap({ $0.objectValue?["providers"]?.arrayValue ?? [] }).compactMap(\.objectValue) {
            jobs.add(provider["job"]?.stringValue.map { .literal($0) })
            processes.add(provider["process"]?.stringValue.map { .literal($0) })
            guard let http = provider["http"] else { continue }
            jobs.known.insert("thalweg:http" + (http.objectValue?["runner"]?.stringValue.map { "@" + $0 } ?? ""))
        }
    }

    /// Where names are computed, one is a mistake only if it is the test's own, and its whole run has not used it.
    func mistakes(in test: TestCase, used: Set<String>, evaluated: Set<String>, hasPassed: Bool) -> [String] {
        func check(_ given: [String: Bool], _ names: Names, _ noun: String, isUsed: (String) -> Bool) -> [String] {
            given.keys.sorted().filter { name in
                !names.known.contains(name) && !isUsed(name) && (!names.isOpen || hasPassed && given[name] == false)
            }.map { absence(of: $0, among: names.known.sorted(), as: noun) }
        }
        let results = Dictionary(test.decisions.map { ($0.id, true) }) { $1 }
        return check(test.jobs.mapValues(\.isInherited), jobs, "job", isUsed: used.contains)
            + check(test.tasks.mapValues(\.isInherited), tasks, "user task") { _ in false }
            + check(test.processes.mapValues(\.isInherited), processes, "process") {
                used.contains(StandIns.jobType(of: $0))
            } + check(results, decisions, "decision", isUsed: evaluated.contains)
    }
}

func absence(of name: String, among names: [String], as noun: String) -> String {
    let hint = NearestWord.hint(for: name, among: names) ?? "It has: \(names.prefix(30).joined(separator: ", "))."
    return "The project has no \(noun) '\(name)'." + (names.isEmpty ? "" : " " + hint)
}
