import Basics
import Gateway
import HTTPAPI
import InstanceRecords
import JSON
import JobSchema
import ProcessEngine
import Runners
import StateMachine

/// Asks a runner something, as the only job of a dry run, so that the question reaches it as a real job would.
struct RunnerErrand {
    enum Outcome {
        case result(JSONValue)
        case problem(String)
    }

    static let elementID = "_connection_test"
    /// Shorter than the timeout of clients.
    private static let patience = Duration.seconds(20)
    /// A runner that may not list itself can still take jobs.
    private static let patienceWithoutRunners = Duration.seconds(2)

    private let call: Call
    private let run: Key

    /// - Parameters:
    ///   - kind: what the runner is to do. It names the run, too.
    ///   - connection: the one that `arguments` name.
    ///   - caller: has been found to have the permission.
    init(
        _ kind: String,
        with arguments: JSONValue,
        using connection: ConnectionRecord?,
        in tenantID: String,
        _ caller: Call
    )
        async throws
    {
        call = caller.asNode
        // A connection that is restricted to some processes is given to no other.
        let model = Self.model(of: kind, processID: connection?.processes.first ?? "thalweg-" + kind)
        let start = Command.StartDryRun(
            DeploymentResource(name: kind + ".bpmn", content: Array(model.utf8)),
            variables: VariableDocument([.init(name: "arguments", value: arguments.serialized())]),
            tenantID: tenantID
        )
        guard let started = try await call.submitFurther(Command(start)).createdInstance else {
            throw Call.unexpectedAnswer(Command.StartDryRun.name)
        }
        run = started.processInstanceKey
    }

    func outcome() async throws -> Outcome {
        let start = ContinuousClock.now
        let isListed = try await call.page(SearchRequest(view: .runner)).rows.contains {
            $0.text("settings", of: .runner).firstRange(of: JobDeclaration.dryRunKind) != nil
        }
        let expectsRunner = isListed || call.services[RunnerServices.self]?.hasOwnRunner == true
        while true {
            try await Task.sleep(for: .milliseconds(20) + min((.now - start) / 4, .milliseconds(500)))
            if let result = try await first(.variable, View.variable.equals("name", .text("result"))) {
                return .result(try JSONParser.parse(Array(result.text("value", of: .variable).utf8)))
            }
            if let incident = try await first(.incident) {
                return .problem(incident.text("errorMessage", of: .incident))
            }
            let worker = try await first(.job)?.text("worker", of: .job) ?? ""
            if .now - start > (expectsRunner || !worker.isEmpty ? Self.patience : Self.patienceWithoutRunners) {
                // It may have ended just now.
                _ = try? await call.submitFurther(.cancelInstance(run))
                return .problem(Self.silence(of: worker))
            }
        }
    }

    private func first(_ view: View, _ filters: SearchFilter...) async throws -> ViewRow? {
        let filter = SearchFilter.all([view.equals("processInstanceKey", .key(run))] + filters)
        return try await call.page(SearchRequest(view: view, filter: filter, limit: 1)).rows.first
    }

    private static func silence(of worker: String) -> String {
        guard worker.isEmpty else {
            return "no answer within \(patience.components.seconds) seconds on the runner '\(worker)'. "
                + "Check that it reaches the server, and whether its log shows a crash of the driver"
        }
        return "no runner has taken the job. Start one that may work on \(jobType) in this tenant, "
            + "and check that no job limit or hold keeps the job from it"
    }

    private static let jobType = JobDeclaration.typePrefix + JobDeclaration.dryRunKind

    private static func model(of kind: String, processID: String) -> String {
        let name = kind.prefix(1).uppercased() + kind.dropFirst().replacing("-", with: " ")
        return """
            <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" \
            xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="_definitions" targetNamespace="urn:thalweg">
              <process id="\(XMLText.escaped(processID))" name="\(name)" isExecutable="true">
                <startEvent id="_start"/>
                <sequenceFlow id="_flow" sourceRef="_start" targetRef="\(elementID)"/>
                <serviceTask id="\(elementID)">
                  <extensionElements>
                    <zeebe:taskDefinition type="\(jobType)" retries="1"/>
                    <zeebe:taskHeaders>
                      <zeebe:header key="\(JobDeclaration.dryRunHeader)" value="\(kind)"/>
                    </zeebe:taskHeaders>
                    <zeebe:ioMapping><zeebe:input source="=arguments" target="with"/></zeebe:ioMapping>
                  </extensionElements>
                </serviceTask>
              </process>
            </definitions>
            """
    }
}
