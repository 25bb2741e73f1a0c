import Basics
import Foundation
import ProcessEngine
import StateStore
import Testing

/// The examples of docs/reference/bpmn.md.
@Suite struct ReferenceExampleTests {
    struct Example: Sendable, CustomTestStringConvertible {
        /// What stands in the page, without `definitions` around it.
        let text: String
        /// Of the first process.
        let processID: String

        var testDescription: String { processID }
    }

    static let examples: [Example] = {
        let root = EngineHarness.modelFolder.resolvingSymlinksInPath().deletingLastPathComponent()
            .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
        let page = (try? String(contentsOf: root.appending(path: "docs/reference/bpmn.md"), encoding: .utf8)) ?? ""
        return page.components(separatedBy: "```xml\n").dropFirst().map { part in
            let text = part.components(separatedBy: "```")[0]
            return Example(text: text, processID: text.components(separatedBy: "\"")[1])
        }
    }()

    private static let namespaces = """
        xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"
        """

    @Test func `the page has an example for each group`() { #expect(ReferenceExampleTests.examples.count >= 8) }

    @Test(arguments: ReferenceExampleTests.examples) func `an example can be deployed, and runs to its end`(
        example: Example
    ) throws {
        try scenario { engine in
            let file = "<definitions id=\"d\" targetNamespace=\"t\" \(Self.namespaces)>\(example.text)</definitions>"
            try engine.deploy([DeploymentResource(name: "example.bpmn", content: Array(file.utf8))])
            let instance = try engine.start(example.processID, ["orderId": "\"7\"", "items": "[\"tea\",\"cups\"]"])

            var turns = 0
            while try engine.instanceState(instance) == .active, turns < 20 {
                turns += 1
                try engine.doWhatWaits()
            }

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try StateDump.incidents(engine.state).isEmpty)
        }
    }
}

extension EngineHarness {
    /// Workers, people and senders of messages do what there is to do; then an hour passes.
    fileprivate func doWhatWaits() throws {
        for type in Set(try StateDump.jobs(state).filter { $0.state == .activatable }.map(\.type)).sorted() {
            for job in try activate(type) { try complete(job.key) }
        }
        for task in try StateDump.userTasks(state) where task.state == .created {
            try send(.completeUserTask(task.key, variables: .init(), action: nil))
        }
        for waiting in try StateDump.subscriptions(state) {
            try publish(waiting.messageName, key: waiting.correlationKey)
        }
        try pass(minutes: 60)
    }
}
