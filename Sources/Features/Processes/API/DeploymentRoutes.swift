import Basics
package import HTTPAPI
import JSON
package import ProcessEngine

/// Replaces the bundles in a deployment with their models, and finds the warnings of all its files.
package typealias DeploymentCompiler =
    @Sendable ([DeploymentResource], Call) async throws -> (resources: [DeploymentResource], warnings: [String])

/// Deployments of models and bundles.
package struct DeploymentRoutes: Sendable {
    private let compile: DeploymentCompiler

    package init(compile: @escaping DeploymentCompiler) { self.compile = compile }

    private static let nameLengthLimit = 1024
    private static let retiredLimit = 500
    private static let resourceLimit = Command.Deploy.resourceLimit

    private static let deployedShape: Shape = [
        "processDefinition": .anyOf([
            [
                "processDefinitionId resourceName tenantId": .text, "processDefinitionVersion": .integer,
                "processDefinitionKey": .key,
            ], .null,
        ]),
        "resource": .anyOf([
            ["resourceId resourceName tenantId": .text, "version": .integer, "resourceKey": .key], .null,
        ]),
        "decisionDefinition": .anyOf([
            [
                "decisionDefinitionId name decisionRequirementsId tenantId": .text, "version": .integer,
                "decisionDefinitionKey decisionRequirementsKey": .key,
            ], .null,
        ]),
        "decisionRequirements": .anyOf([
            [
                "decisionRequirementsId decisionRequirementsName resourceName tenantId": .text, "version": .integer,
                "decisionRequirementsKey": .key,
            ], .null,
        ]),
        "form": .anyOf([["formId resourceName tenantId": .text, "version": .integer, "formKey": .key], .null]),
    ]

    package static let resultShape: Shape = [
        "deploymentKey": .key, "tenantId": .text, "deployments": [deployedShape], "warnings?": [["message": .text]],
    ]

    var route: Route {
        Route(
            .POST,
            "/v2/deployments",
            "Deploy models and other files together",
            needs: .oneOf([.deploy]),
            audit: .resource.action("CREATE"),
            body: .multipart,
            takes: ["resources": [.file], "tenantId?": .tenant, "retire?": [.name]],
            gives: Self.resultShape,
            note: "Each `retire` part names a process to [retire](projects.md#retired-processes) at the same moment"
        ) { try await deploy($0) }
    }

    /// - Parameters:
    ///   - ownPart: the name of the parts that the route has read itself.
    ///   - command: deploys the files for a tenant in the route's own way, which retires nothing.
    package func deploy(
        _ call: Call,
        skipping ownPart: String? = nil,
        command: (([DeploymentResource], String) -> Command)? = nil
    ) async throws -> Response {
        let (written, tenantID, retiring) = try Self.parts(of: call, skipping: ownPart, mayRetire: command == nil)
        try await call.checkQuota(of: tenantID, startsInstance: false)
        let (resources, warnings) = try await compile(written, call)
        let usual = Command.deploy(resources: resources, tenantID: tenantID, retiring: retiring)
        let answer = try await call.submit(command?(resources, tenantID) ?? usual)
        guard let deployment = answer.deployment else { throw Call.unexpectedAnswer(Command.Deploy.name) }
        call.note?.set(created: deployment.key, tenantID: deployment.tenantID)
        // The deployment has succeeded even if this query fails.
        let missing = (try? await call.missingTypes(in: resources, tenantID: tenantID)) ?? []
        let unguarded = call.access == nil ? resources : []
        let unused = await Task.detached {
            resources.flatMap { SettingReview.warnings(in: $0.content, of: $0.name) }
                + unguarded.flatMap { SettingReview.warningsWithoutLogin(in: $0.content, of: $0.name) }
        }.value
        let decisions = await DecisionReader.warnings(of: resources)
        let services = (try? await Self.serviceWarnings(of: deployment, resources, call)) ?? []
        let mistakes = await call.expressionWarnings(in: written, tenantID: tenantID)
        let starts = await call.startWarnings(about: deployment.processes.map(\.processID), tenantID: tenantID)
        let kept = (try? await call.keptTypes(after: deployment)) ?? []
        let taken = (try? await call.takenWebhooks(of: deployment, resources)) ?? []
        var tasks: [String] = []
        for file in resources { tasks += await call.taskWarnings(in: file.content, of: file.name, tenantID: tenantID) }
        let all = [warnings, missing, decisions, unused, services, mistakes, starts, kept, taken, tasks]
        return Self.response(deployment, warnings: all.flatMap { $0 })
    }

    /// What the form of a deployment has.
    package static func parts(of call: Call, skipping ownPart: String? = nil, mayRetire: Bool = true) throws
        -> (resources: [DeploymentResource], tenantID: String, retiring: [String])
    {
        let contentType = call.request.header("Content-Type")
        let bytes = call.request.body
        let body = try MultipartBody(bytes, contentType: contentType)
        var resources: [DeploymentResource] = []
        var tenantID = defaultTenantID
        var retiring: [String] = []
        for part in body.parts where part.name != ownPart {
            if part.filename != nil || part.name == "resources" {
                resources.append(try Self.resource(part, of: body))
            } else if part.name == "tenantId" {
                tenantID = try RequestObject.checkedTenantID(String(decoding: bytes[part.content], as: UTF8.self))
            } else if part.name == "retire", mayRetire {
                retiring.append(try Self.processID(Array(bytes[part.content]), after: retiring.count))
            } else {
                throw Problem.invalid(
                    "The part \(Problem.quoted(part.name)) is unknown. Send parts with a file name, 'resources', "
                        + "'retire' or 'tenantId'"
                )
            }
        }
        guard !resources.isEmpty, resources.count <= Self.resourceLimit else {
            throw Problem.invalid("A deployment must have 1 to \(Self.resourceLimit) resources, not \(resources.count)")
        }
        return (resources, tenantID, retiring)
    }

    /// The settings of service nodes and descriptions that have no effect.
    private static func serviceWarnings(
        of deployment: Answer.Deployment,
        _ resources: [DeploymentResource],
        _ call: Call
    ) async throws -> [String] {
        let descriptions = deployment.files.filter { $0.kind == .service }.map(\.resourceID)
        let marks = ["serviceNode", "genericNode", "thalweg:service", "thalweg:pool"]
        let hasNodes = resources.contains { file in marks.contains { file.content.firstRange(of: $0.utf8) != nil } }
        guard hasNodes || !descriptions.isEmpty else { return [] }
        let processIDs = deployment.processes.map(\.processID)
        let check = CheckServices(tenantID: deployment.tenantID, processIDs: processIDs, descriptionIDs: descriptions)
        guard let json = try await call.submitAsNode(check).as(Answer.Evaluation.self)?.value else { return [] }
        return try JSONParser.parse(json).arrayValue?.compactMap(\.stringValue) ?? []
    }

    private static func processID(_ text: [UInt8], after count: Int) throws(Problem) -> String {
        guard (1...nameLengthLimit).contains(text.count), text.allSatisfy({ $0 >= 0x20 }), count < retiredLimit else {
            throw .invalid("Send at most \(retiredLimit) parts named 'retire', each with the id of one process")
        }
        return String(decoding: text, as: UTF8.self)
    }

    package static func resource(_ part: MultipartBody.Part, of body: MultipartBody) throws(Problem)
        -> DeploymentResource
    {
        let name = part.filename ?? ""
        let hasControls = name.unicodeScalars.contains { $0.value < 0x20 || $0.value == 0x7F }
        guard !hasControls, (1...Self.nameLengthLimit).contains(name.utf8.count) else {
            throw .invalid(
                "Every resource needs a file name of 1 to \(Self.nameLengthLimit) bytes, not \(Problem.quoted(name))"
            )
        }
        do {
            let content = try TextFile.resource(Array(body.bytes[part.content]), named: name)
            return DeploymentResource(name: name, content: content)
        } catch {
            throw .invalid(error.description)
        }
    }

    private static func response(_ deployment: Answer.Deployment, warnings: [String]) -> Response {
        return .object { writer in
            writer.keyMember("deploymentKey", deployment.key)
            writer.member("tenantId", deployment.tenantID)
            if !warnings.isEmpty {
                writer.objects("warnings", warnings) { writer, warning in
                    writer.member("message", warning)
                }
            }
            writer.key("deployments")
            writer.beginArray()
            for process in deployment.processes {
                writer.beginObject()
                writer.key("processDefinition")
                writer.beginObject()
                writer.member("processDefinitionId", process.processID)
                writer.member("processDefinitionVersion", process.version)
                writer.member("resourceName", process.resourceName)
                writer.member("tenantId", process.tenantID)
                writer.keyMember("processDefinitionKey", process.definitionKey)
                writer.endObject()
                for absent in ["decisionDefinition", "decisionRequirements", "form", "resource"] {
                    writer.nullMember(absent)
                }
                writer.endObject()
            }
            var whole: FileVersionRecord?
            for file in deployment.files {
                if file.parentKey == nil { whole = file }
                Self.write(file, of: whole ?? file, to: &writer)
            }
            writer.endArray()
        }
    }

    /// - Parameter whole: the resource that `file` is a part of.
    private static func write(_ file: FileVersionRecord, of whole: FileVersionRecord, to writer: inout JSONWriter) {
        let member =
            switch file.kind {
            case nil, .service?: "resource"
            case .decisionRequirements?: "decisionRequirements"
            case .decision?: "decisionDefinition"
            case .form?, .embeddedForm?: "form"
            }
        writer.beginObject()
        for other in ["processDefinition", "decisionDefinition", "decisionRequirements", "form", "resource"]
        where other != member {
            writer.nullMember(other)
        }
        writer.key(member)
        writer.beginObject()
        writer.member(member + "Id", file.resourceID)
        if file.kind == .decision {
            writer.member("name", file.title ?? "")
            writer.member("decisionRequirementsId", whole.resourceID)
            writer.keyMember("decisionRequirementsKey", whole.key)
        } else {
            if let title = file.title { writer.member(member + "Name", title) }
            writer.member("resourceName", file.name)
        }
        writer.member("version", file.version)
        writer.member("tenantId", file.tenantID)
        writer.keyMember(member + "Key", file.key)
        writer.endObject()
        writer.endObject()
    }
}
