import BPMNModel
import Basics
import CommandLineClient
import DMN
import JSON
import ProcessEngine
import Records

/// The sequence flows that tests have taken, and the decision rules that they have matched.
package struct Coverage {
    /// A process with its flows, or a decision table with its rules.
    package struct Subject {
        package let id: String
        package let isProcess: Bool
        /// Flow ids, or rule numbers from 1.
        package let items: [String]
        package fileprivate(set) var covered: Set<String> = []
        /// The BPMN file of a process.
        var model: [UInt8] = []
        /// The elements of a process, and whether each was entered.
        var entered: [String: Bool] = [:]
        /// A decision's table, as the API gives it.
        var table = JSONValue.null

        package var missed: [String] { items.filter { !covered.contains($0) } }
        package var summary: String { "\(covered.count) of \(items.count) \(isProcess ? "flows" : "rules")" }
    }

    package private(set) var subjects: [Subject]
    /// The places of processes in `subjects`, by their definition's key.
    private let places: [Key: Int]

    init(processes: [TestBench.Process], decisions: [Decision]) {
        places = Dictionary(uniqueKeysWithValues: processes.enumerated().map { ($1.definitionKey, $0) })
        subjects = processes.map { process in
            let entered = Dictionary(process.model.elements.map { ($0.id, false) }) { $1 }
            let (id, flows) = (process.model.id, process.model.flows.map(\.id))
            return Subject(id: id, isProcess: true, items: flows, model: process.resource.content, entered: entered)
        }
        for decision in decisions {
            guard let table = decision.json.member("table") else { continue }
            let rules = (table.member("rules")?.arrayValue ?? []).map { $0.digits("index") }
            subjects.append(Subject(id: decision.id, isProcess: false, items: rules, table: table))
        }
    }

    /// Adds what the test that has just run has left in the state.
    mutating func add(_ sandbox: Sandbox) throws {
        for instance in try sandbox.all(ProcessInstanceRecord.self) {
            guard let place = places[instance.definitionKey] else { continue }
            let flows = try sandbox.state.processLayout(instance.definitionKey)?.flowIDs ?? []
            let rows = sandbox.state.rows(ElementInstanceRecord.self)
            for element in try rows.scan(ElementInstanceRecord.process, [.key(instance.key)]) {
                subjects[place].entered[element.elementID] = true
                for number in element.takenFlows.text.split(separator: ",").compactMap({ Int($0) }) {
                    subjects[place].covered.insert(flows[number])
                }
            }
        }
        for evaluation in try sandbox.all(DecisionInstanceRecord.self) {
            guard let place = subjects.firstIndex(where: { !$0.isProcess && $0.id == evaluation.decisionID }) else {
                continue
            }
            for rule in try JSONParser.parse(evaluation.matchedRules).arrayValue ?? [] {
                subjects[place].covered.insert(rule.digits("ruleIndex"))
            }
        }
    }
}
