import BPMNModel
import Basics
import CommandLineClient
import DMN
import JSON
import ProcessEngine

/// Replaces called processes and decisions for one test. Each is deployed as a newer version: a process with one job,
/// which the test answers, or a decision with a fixed result. So the caller's mappings and events work as they would.
struct StandIns: Sendable {
    /// The id of the task in a process's stand-in.
    static let taskID = "thalweg-stand-in"

    private var processes: [String] = []
    private var decisions: [(id: String, result: JSONValue)] = []

    init() {}

    init(_ test: TestCase) {
        processes = test.processes.keys.sorted()
        decisions = test.decisions
    }

    static func jobType(of process: String) -> String { "process:" + process }

    var resources: [DeploymentResource] {
        processes.map(Self.model) + decisionFiles.map { DeploymentResource(name: $0.name, content: $0.bytes) }
    }

    var decisionFiles: [DMNFile] {
        decisions.enumerated().map { place, decision in
            let json = JSONValue.string(decision.result.compactText).compactText
            let id = XMLText.escaped(decision.id)
            let xml = """
                <definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="\(Self.taskID)-\(place)" \
                name="stand-in" namespace="urn:thalweg:stand-in:\(place)"><decision id="\(id)" name="result">\
                <literalExpression><text>from json(\(XMLText.escaped(json)))</text></literalExpression></decision>\
                </definitions>
                """
            return DMNFile(name: "\(Self.taskID)-\(place).dmn", bytes: Array(xml.utf8))
        }
    }

    private static func model(of process: String) -> DeploymentResource {
        let xml = """
            <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" \
            xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"><process id="\(XMLText.escaped(process))" \
            isExecutable="true"><startEvent id="\(taskID)-start"/>\
            <sequenceFlow id="\(taskID)-flow" sourceRef="\(taskID)-start" targetRef="\(taskID)"/>\
            <serviceTask id="\(taskID)"><extensionElements>\
            <zeebe:taskDefinition type="\(XMLText.escaped(jobType(of: process)))" retries="1"/>\
            </extensionElements></serviceTask></process></definitions>
            """
        return DeploymentResource(name: "\(taskID)-\(process).bpmn", content: Array(xml.utf8))
    }

    /// Makes the calls that may reach a stand-in take the latest version, whatever they are bound to.
    func redirecting(_ model: ProcessModel) -> ProcessModel {
        guard !processes.isEmpty || !decisions.isEmpty else { return model }
        func reaches(_ called: ModelExpression?, _ ids: [String]) -> Bool {
            if case .literal(let id)? = called { ids.contains(id) } else { called != nil && !ids.isEmpty }
        }
        var elements = model.elements
        for place in elements.indices {
            if reaches(elements[place].calledElement?.processID, processes) {
                elements[place].calledElement?.bindingType = .latest
            }
            if reaches(elements[place].calledDecision?.link.id, decisions.map(\.id)) {
                elements[place].calledDecision?.link.bindingType = .latest
            }
        }
        return ProcessModel(
            elements: elements,
            flows: model.flows,
            versionTag: model.versionTag,
            featureLevel: model.featureLevel,
            hasConnectors: model.hasConnectors
        )
    }
}
