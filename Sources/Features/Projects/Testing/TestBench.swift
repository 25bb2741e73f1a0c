import BPMNModel
import Basics
import CommandLineClient
import DMN
package import JSON
package import ProcessEngine

/// Runs tests against a project's resources, and notes what they cover.
package final class TestBench {
    struct Process {
        let model: ProcessModel
        let definitionKey: Key
        let resource: DeploymentResource
    }

    let sandbox: Sandbox
    let processes: [Process]
    let decisionFiles: [DMNFile]
    let decisions: [Decision]
    private let names: AnswerNames
    package private(set) var coverage: Coverage
    /// The expressions that have failed in the last test, and gave null.
    package private(set) var warnings: [String] = []

    /// - Parameter resources: with bundles compiled.
    package init(
        _ resources: [DeploymentResource],
        variables: JSONObject,
        after earlier: EarlierVersions = EarlierVersions()
    ) throws {
        do {
            sandbox = try Sandbox(resources, variables: variables, after: earlier)
        } catch let rejection as Rejection {
            throw ClientFailure.usage(rejection.reason)
        }
        let reader = sandbox.environment.modelReader
        processes = try sandbox.all(DefinitionRecord.self).flatMap { definition in
            try (resources + earlier.tagged).filter { $0.name == definition.resourceName }.flatMap { resource in
                try reader.models(in: resource.content, resourceName: resource.name)
                    .filter { $0.id == definition.processID }
                    .map { Process(model: $0, definitionKey: definition.key, resource: resource) }
            }
        }
        let tables = resources.filter(\.hasDecisions)
        decisionFiles = tables.map { DMNFile(name: $0.name, bytes: $0.content) }
        decisions = try tables.flatMap { try $0.decisionModel(beside: tables).decisions }
        coverage = Coverage(processes: processes, decisions: decisions)
        let services = try resources.filter { $0.name.lowercased().hasSuffix(".service.yaml") }.map {
            try reader.document(inYAML: $0.content, resourceName: $0.name)
        }
        names = AnswerNames(models: processes.map(\.model), decisionIDs: decisions.map(\.id), services: services)
    }

    /// - Returns: why the test has failed; empty if it has passed.
    package func run(_ test: TestCase) async throws -> [String] {
        let run = TestRun(test, on: self)
        var lines: [String] = []
        do {
            try sandbox.reset(to: test.now, standIns: StandIns(test))
            try await run.execute()
        } catch let failure as TestFailure {
            lines = failure.lines
        } catch let rejection as Rejection {
            lines = ["The engine refused \(run.activity): \(rejection.reason)"]
        } catch {
            lines = ["An error occurred in \(run.activity): \(error)"]
        }
        lines = try mistakes(in: test, run, hasPassed: lines.isEmpty) + lines
        if !lines.isEmpty { lines += try Observation(sandbox, root: run.root).whereabouts }
        warnings = sandbox.failedExpressions.take()
        try coverage.add(sandbox)
        return lines
    }

    /// The answers of a test that cannot have had the effect that was meant.
    private func mistakes(in test: TestCase, _ run: TestRun, hasPassed: Bool) throws -> [String] {
        let evaluations = try sandbox.all(DecisionInstanceRecord.self)
        let required = Set(evaluations.filter { $0.definitionKey != $0.rootDefinitionKey }.map(\.decisionID))
        let used = Set(run.workers.attempts.flatMap(\.names))
        return names.mistakes(in: test, used: used, evaluated: Set(evaluations.map(\.decisionID)), hasPassed: hasPassed)
            + test.decisions.map(\.id).filter(required.contains).map {
                "The decision '\($0)' is required by another, where no stand-in reaches it. Stand in for that one."
            }
    }

    /// Fails for a name that the project does not have, which could otherwise pass as "never happened".
    func require(_ name: String, among names: [String], as noun: String) throws {
        guard !names.contains(name) else { return }
        throw TestFailure(absence(of: name, among: names, as: noun))
    }
}
