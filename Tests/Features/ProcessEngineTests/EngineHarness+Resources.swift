import Basics
import Foundation
import ProcessEngine
import StateStore
import Testing

extension DeploymentResource {
    init(_ name: String, text: String) { self.init(name: name, content: Array(text.utf8)) }

    /// A file of the guide to decisions.
    static func example(_ name: String, replacing replacements: KeyValuePairs<String, String> = [:]) throws -> Self {
        let file = EngineHarness.modelFolder.appending(path: "../../../../docs/examples/decisions/\(name)")
        var text = try String(contentsOf: file.standardized, encoding: .utf8)
        for (old, new) in replacements {
            try #require(text.contains(old), "\(old)")
            text = text.replacingOccurrences(of: old, with: new)
        }
        return Self(name, text: text)
    }

    /// A process with one task, whose id is `task`.
    static func process(_ id: String, _ task: String, _ extensions: String, own: String = "") -> Self {
        let text = """
            <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" \
            xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"><process id="\(id)" isExecutable="true">
            <extensionElements>\(own)</extensionElements>
            <startEvent id="start"/><sequenceFlow id="flow" sourceRef="start" targetRef="task"/>
            <\(task) id="task"><extensionElements>\(extensions)</extensionElements></\(task)>
            </process></definitions>
            """
        return Self("\(id).bpmn", text: text)
    }
}
