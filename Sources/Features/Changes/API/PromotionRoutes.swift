import Basics
import Changes
import Gateway
import HTTPAPI
import ProcessEngine
import ProcessesFeature

/// Makes a private version the newest version of its process.
enum PromotionRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/process-definitions/{processDefinitionKey}/promotion",
            "Deploy a private version as a regular one",
            needs: .oneOf([.deploy]),
            audit: .resource.action("CREATE"),
            takes: PromotionRequest.shape,
            gives: PromotedVersion.shape,
            note: "Also needs permission to read the definition",
            handler: promote
        )
    ]

    @Sendable
    private static func promote(_ call: Call) async throws -> Response {
        let (key, view) = (try call.key("processDefinitionKey"), View.processDefinition)
        _ = try call.reason(in: try call.object(isRequired: false))
        let row = try await call.existingRow(view, key)
        let (processID, tenantID) = (row.text("processDefinitionId", of: view), row.text("tenantId", of: view))
        guard row.integer("version", of: view) ?? 0 < 0 else {
            throw Problem.invalid("Definition \(key) is a regular version of '\(processID)' already")
        }
        guard let file = try await call.seeingAll.queries({ try await $0.definitionXML(key, consistency: $1) }) else {
            throw Problem.noRow(view, key)
        }
        // The model of a bundle is no longer what its source says.
        let name = row.text("resourceName", of: view)
        let resource = DeploymentResource(
            name: name.hasSuffix(".bpmn") ? name : "\(processID).bpmn",
            content: try Self.isolated(processID, in: file)
        )
        try await call.checkQuota(of: tenantID, startsInstance: false, bytes: Int64(file.count))
        let answer = try await call.submit(.deploy(resources: [resource], tenantID: tenantID))
        guard let process = answer.deployment?.processes.first else { throw Call.unexpectedAnswer(Command.Deploy.name) }
        call.note?.set(created: process.definitionKey, tenantID: tenantID)
        let warning = await ChangeRoutes.camunda7Warning(about: file)
        return .message(
            PromotedVersion(
                definitionKey: String(process.definitionKey.rawValue),
                processID: process.processID,
                version: Int64(process.version),
                warnings: warning.map { [$0] }
            )
        )
    }

    /// Other processes of the file may have newer versions, which old copies must not replace.
    private static func isolated(_ processID: String, in file: [UInt8]) throws -> [UInt8] {
        do throws(EditError) {
            let editor = try ModelEditor(file, processID: processID)
            editor.isolateProcess()
            return editor.content
        } catch {
            throw Problem.invalid(error.message)
        }
    }
}
