import BPMNModel
import BPMNParsing
import BuiltInJobs
import Bundles
package import ClusterAdminFeature
import CommandLineClient
import JSON

extension UpgradeTopic {
    /// The latest version of each bundle, and of each model that has built-in jobs, approvals or data types.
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
        guard ["thalweg:", "completedBy", "structureRef"].contains(where: { file.firstRange(of: $0.utf8) != nil }),
            let resource = try? BPMNParser.parse(file, resourceName: name + ".bpmn", isDeployed: true),
            let model = resource.processes.first(where: { $0.id == name })
        else { return [] }
        return ProcessChanges.ofSteps.findings(in: DeployedStep.all(in: model))
            + AccessChanges.findings(in: model, source: file) + findings(ofTypesIn: model)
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
