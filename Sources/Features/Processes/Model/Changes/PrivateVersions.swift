import BPMNModel
import Basics
import Records

/// A private version is a definition that only the group of its instance has. It is stored as deleted, so nothing
/// starts it or migrates to it, and its version is negative, so it takes no number from the process.
extension DefinitionRecord {
    package var isPrivate: Bool { version < 0 }
}

/// A model file that is stored for private versions.
struct PrivateFile {
    let resource: ResourceRecord
    let models: [ProcessModel]

    func model(_ processID: String) -> ProcessModel? { models.first { $0.id.hasSameBytes(as: processID) } }
}

extension ModelChanges {
    /// Private versions are permanent, like deployed ones.
    private static var privateVersionLimit: Int { 100 }

    func store(privateFile content: [UInt8], named name: String) throws -> PrivateFile {
        let models = try environment.modelReader.models(in: content, resourceName: name)
        let resource = ResourceRecord(key: newKey(), name: name, content: content)
        if let refusal = CommandSize.refusal(of: [DeploymentResource(name: name, content: content)]) { throw refusal }
        try emit(ResourceAdded(resource))
        return PrivateFile(resource: resource, models: models)
    }

    /// Adds a version for one instance. It keeps the bindings of the deployment that the instance came from.
    func addPrivateVersion(from file: PrivateFile, for instance: InstanceContext) throws -> CompiledProcess {
        let base = instance.process.definition
        guard let model = file.model(base.processID) else {
            throw Rejection(
                .invalidArgument,
                "The file has no executable process '\(base.processID)'. Keep the id of the process, or deploy the "
                    + "file and change the instance to that definition"
            )
        }
        let earlier = try state.rows(ChangeRecord.self).scan(ChangeRecord.process, [.key(instance.key)])
        guard earlier.count(where: { $0.targetDefinitionKey != $0.sourceDefinitionKey }) < Self.privateVersionLimit
        else {
            throw Rejection(
                .invalidState,
                "The model of process instance \(instance.key) was changed \(Self.privateVersionLimit) times. Deploy "
                    + "the new model and change the instance to that definition"
            )
        }
        try transaction.require(FeatureLevel(model.featureLevel))
        try checkBindings(of: model, replacing: instance.process)
        try dataTypes.checkTypes(of: model, tenantID: base.tenantID)
        let lowest = try state.rows(DefinitionRecord.self)
            .scan(DefinitionRecord.version, [.text(base.processID), .text(base.tenantID)], limit: 1).first
        var definition = base
        definition.key = newKey()
        // Clients write -1 for the latest version.
        definition.version = min(lowest?.version ?? 0, -1) - 1
        definition.name = model.name
        if !base.isPrivate { definition.versionTag = "\(base.version)~\(instance.key)" }
        definition.resourceName = file.resource.name
        definition.resourceHash = StableHash.of(file.resource.content)
        definition.resourceKey = file.resource.key
        (definition.deployedAt, definition.deletedAt) = (now, now)
        definition.deployedBy = transaction.caller.name
        definition.hasStartForm = model.hasForms ? model.hasStartForm : nil
        if !instance.process.model.hasConnectors {
            definition.connectorRules = model.connectorRules
        }
        try emit(DefinitionAdded(definition))
        return try process(definition.key)
    }

    /// No file is deployed with a private version, so it can be bound only to what its deployment has.
    private func checkBindings(of model: ProcessModel, replacing old: CompiledProcess) throws {
        let (tenantID, deployment) = (old.definition.tenantID, old.definition.deploymentKey)
        func refusal(_ element: Element, _ what: String) -> Rejection {
            Rejection(
                .invalidArgument,
                "'\(element.id)' needs \(what), which the deployment of the instance does not have. Deploy it on its "
                    + "own, and link it with the binding 'latest'"
            )
        }
        let forms = Set(old.model.elements.compactMap(\.form))
        for element in model.elements {
            if let form = element.form, form.embeddedSchema != nil {
                guard forms.contains(form) else { throw refusal(element, "a new embedded form") }
                continue
            }
            for (kind, link) in element.resourceLinks where link.bindingType == .deployment {
                guard case .literal(let id) = link.id else { continue }
                let found = try state.newestFile(kind, id, tenantID: tenantID) { $0.deploymentKey <= deployment }
                if found == nil { throw refusal(element, "\(kind.noun) '\(id.prefix(200))'") }
            }
            guard let called = element.calledElement, called.bindingType == .deployment,
                case .literal(let id) = called.processID,
                try state.definition(processID: id, deploymentKey: deployment, tenantID: tenantID) == nil
            else { continue }
            throw refusal(element, "process '\(id.prefix(200))'")
        }
    }
}
