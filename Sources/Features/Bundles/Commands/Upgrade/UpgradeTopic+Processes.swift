import BPMNModel
import BPMNParsing
import BuiltInJobs
import Bundles
package import ClusterAdminFeature
import CommandLineClient
import ConnectorKit
import JSON

extension UpgradeTopic {
    /// The latest version of each bundle, and of each model that has built-in jobs, connectors, approvals or types.
    package static var processes: UpgradeTopic {
        var search = SearchRequest(
            collection: "/process-definitions",
            subject: "processes",
            sortField: "processDefinitionKey"
        )
        search.filter["isLatestVersion"] = .bool(true)
        return UpgradeTopic(
            "process",
            query: """
                SELECT tenantId, processDefinitionId, content FROM resource JOIN (
                    SELECT tenantId, processDefinitionId, resourceKey, max(version) FROM process_definition
                    WHERE deletedAt IS NULL AND version > 0 GROUP BY processDefinitionId, tenantId
                ) USING (resourceKey)
                """,
            search: search,
            nameField: "processDefinitionId",
            content: {
                let path = "/process-definitions/\($0.text("processDefinitionKey"))/xml"
                return APIRequest(method: .get, path: path, subject: "process \($0.text("processDefinitionId"))")
            },
            findings: { name, model in
                guard let file = CompiledBundle.source(in: model) else { return findings(ofModel: model, named: name) }
                return name.hasPrefix(SyncSteps.namePrefix) ? [] : findings(ofBundle: file, named: name)
            }
        )
    }

    private static func findings(ofBundle file: [UInt8], named name: String) -> [Finding] {
        var found: [Finding] = []
        do {
            _ = try CompiledBundle.compile(file, fileName: name + ".bundle.yaml", jobs: BuiltInJobs.declarations)
        } catch {
            found = error.findings.map { (ProcessChanges.refused, "line \($0.line)") }
        }
        guard let node = try? YAMLDocument.tree(file, byteLimit: 1 << 20, valueLimit: 100_000),
            let value = try? YAMLDocument.json(file, byteLimit: 1 << 20, valueLimit: 100_000)
        else { return found }
        let whole = DeployedStep(place: "", value: value, isDrawn: false)
        return found + ProcessChanges.ofBundles.findings(in: [whole])
            + ProcessChanges.ofSteps.findings(in: DeployedStep.all(in: value, node))
    }

    private static func findings(ofModel file: [UInt8], named name: String) -> [Finding] {
        let signs = ["thalweg:", "completedBy", "structureRef", OutboundConnector.sql.rawValue, InboundWebhook.type]
        guard signs.contains(where: { file.firstRange(of: $0.utf8) != nil }),
            let resource = try? BPMNParser.parse(file, resourceName: name + ".bpmn", isDeployed: true),
            let model = resource.processes.first(where: { $0.id == name })
        else { return [] }
        return ProcessChanges.ofSteps.findings(in: DeployedStep.all(in: model))
            + AccessChanges.findings(in: model, source: file) + findings(ofTypesIn: model)
            + findings(ofConnectorsIn: model, source: file)
    }

    private static func findings(ofConnectorsIn model: ProcessModel, source: [UInt8]) -> [Finding] {
        let verifies = DefaultChange(
            "connector-tls",
            "The SQL connector needs TLS and a trusted certificate from another machine, unless the model says less.",
            remedy: "Try the JDBC property 'sslmode=verify-full' now. 'sslmode=prefer' goes on without the check."
        )
        let refuses = DefaultChange(
            "webhook-token",
            "A webhook that accepts every token of its provider refuses all calls.",
            remedy: "Set 'audience', 'requiredPermissions' or 'issuer' under 'inbound.auth.jwt', and deploy it again."
        )
        let properties = BPMNParser.properties(in: source)
        return model.elements.compactMap { element -> Finding? in
            if case .literal(let type)? = element.job?.type, type == OutboundConnector.sql.rawValue {
                return (verifies, element.id)
            }
            let webhook = InboundWebhook(element, properties: properties[element.id] ?? [])
            return webhook?.acceptsEveryToken == true ? (refuses, element.id) : nil
        }
    }

    private static func findings(ofTypesIn model: ProcessModel) -> [Finding] {
        let change = DefaultChange(
            "kept-type",
            "An instance that keeps an older data type also keeps the forms and called processes that went with it.",
            remedy: "After an incompatible change of a type, migrate the running instances."
        )
        let linking = model.elements.filter {
            $0.calledElement?.bindingType == .latest || $0.form?.link.bindingType == .latest
        }
        return model.typeUses.isEmpty ? [] : linking.map { (change, $0.id) }
    }
}
