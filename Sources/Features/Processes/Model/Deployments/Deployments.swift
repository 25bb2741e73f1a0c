import BPMNModel
import Basics
import Records

/// Deploys and deletes definitions and other resources.
struct Deployments: EnginePart, EmitsEvents, UsesTransaction, UsesDataTypes, UsesStartTriggers, UsesTransfers {
    let core: Core<Self>

    /// Deploys resources in the cluster group and sends the definitions to the groups of instances. The answer comes
    /// when they have them.
    func deploy(_ command: Command.Deploy, request: RequestID) throws -> Answer? {
        let (resources, tenantID) = (command.resources, command.tenantID)
        guard !resources.isEmpty else {
            throw Rejection(.invalidArgument, "A deployment needs at least one resource")
        }
        let deploymentKey = newKey()
        let (processes, outlines) = try read(resources)
        let files = try deployFiles(outlines, tenantID: tenantID, deployment: deploymentKey)
        let models = try compare(processes, of: resources, beside: files, tenantID: tenantID)
        let retired = try retirements(of: command.retiredIDs, beside: models, tenantID: tenantID)
        let closed = try retire(retired)
        let names = try recipients(of: models, retiring: retired, tenantID: tenantID)
        var deployed: [Answer.DeployedProcess] = []
        var definitions: [DefinitionRecord] = []
        var resourceKeys: [Int: Key] = [:]
        for entry in models {
            if let latest = entry.latest, entry.keepsVersion {
                deployed.append(self.deployed(latest))
                continue
            }
            try transaction.require(FeatureLevel(entry.model.featureLevel))
            let resource = resources[entry.resource]
            // A new version of the same file needs no second copy of it.
            let known = entry.isUnchanged ? entry.latest?.resourceKey : nil
            let storedKey = resourceKeys[entry.resource] ?? known
            let resourceKey = storedKey ?? newKey()
            if storedKey == nil {
                let record = ResourceRecord(key: resourceKey, name: resource.name, content: resource.content)
                try emit(ResourceAdded(record))
                resourceKeys[entry.resource] = resourceKey
            }
            var definition = DefinitionRecord(
                key: newKey(),
                processID: entry.model.id,
                version: try state.lastVersion(processID: entry.model.id, tenantID: tenantID) + 1,
                tenantID: tenantID,
                name: entry.model.name,
                versionTag: entry.model.versionTag,
                deploymentKey: deploymentKey,
                resourceName: resource.name,
                resourceHash: StableHash.of(resource.content),
                resourceKey: resourceKey,
                deployedAt: now
            )
            definition.hasStartForm = try dataTypes.hasStartForm(entry.model, tenantID: tenantID)
            definition.connectorRules = entry.model.connectorRules
            definition.inheritedRecipient = names[TextID(entry.model.id)]
            definition.deployedBy = transaction.caller.name
            try dataTypes.checkTypes(of: entry.model, tenantID: tenantID)
            trapIfWanted("deploy:", definition)
            try startTriggers.checkStartEvents(CompiledProcess(definition: definition, model: entry.model))
            try emit(DefinitionAdded(definition))
            definitions.append(definition)
            deployed.append(self.deployed(definition))
        }
        let listed = files.filter { $0.kind != .embeddedForm }
        let result = Answer.Deployment(key: deploymentKey, tenantID: tenantID, processes: deployed, files: listed)
        // Wait even if nothing is new: an earlier deployment may still be in transit, and this response must not
        // overtake it.
        let isNothingOnItsWay =
            try group == EngineGroups.instances
            || state.instanceGroups().allSatisfy { try state.outbox(targetGroup: $0, limit: 1).isEmpty }
        if definitions.isEmpty, retired.isEmpty, isNothingOnItsWay { return .deployed(result) }
        guard group != EngineGroups.instances else {
            try openStarts(of: definitions, retired: closed)
            return .deployed(result)
        }
        return try distribute(definitions, retiring: retired, of: result, request: request)
    }

    /// The processes of a deployment in its order, and which of them are new.
    private func compare(
        _ parsed: [[ProcessModel]],
        of resources: [DeploymentResource],
        beside files: [FileVersionRecord],
        tenantID: String
    ) throws -> [DeployedModel] {
        var models: [DeployedModel] = []
        for (index, processes) in parsed.enumerated() {
            let resource = resources[index]
            let hash = StableHash.of(resource.content)
            for model in processes {
                let latest = try state.latestDefinition(processID: model.id, tenantID: tenantID)
                var isUnchanged = false
                if let latest, latest.resourceHash == hash, latest.resourceName == resource.name {
                    isUnchanged = try state.resource(latest.resourceKey)?.content == resource.content
                }
                // The forms of a definition from an early release stay ignored, so it takes a new version to use them.
                let hasSameForms = try dataTypes.hasStartForm(model, tenantID: tenantID) == latest?.hasStartForm
                let hasSameRules = model.connectorRules == latest?.connectorRules
                let isRetired = try latest.flatMap { try state.retirement(of: $0.key) } != nil
                models.append(
                    DeployedModel(
                        resource: index,
                        model: model,
                        latest: latest,
                        isUnchanged: isUnchanged,
                        keepsVersion: isUnchanged && hasSameForms && hasSameRules && !isRetired
                    )
                )
            }
        }
        try DeploymentBinding.check(models)
        try DeploymentBinding.link(&models, to: files)
        DeploymentBinding.renew(&models)
        return models
    }

    /// The processes of each file, and all other resources.
    private func read(_ resources: [DeploymentResource]) throws -> ([[ProcessModel]], [ResourceOutline]) {
        var parsed: [[ProcessModel]] = []
        var faults: [String] = []
        var others = try outlines(of: resources, faults: &faults)
        var seen: [TextID: String] = [:]
        for resource in resources {
            guard resource.isModel else {
                parsed.append([])
                continue
            }
            do {
                let models = try environment.modelReader.models(in: resource.content, resourceName: resource.name)
                for model in models {
                    others += model.embeddedForms(resourceName: resource.name)
                    if let other = seen.updateValue(resource.name, forKey: TextID(model.id)) {
                        faults.append(
                            "The process id '\(model.id)' occurs twice in the deployment, in '\(other)' and in "
                                + "'\(resource.name)'"
                        )
                    }
                }
                parsed.append(models)
            } catch {
                faults.append(error.reason)
            }
        }
        guard faults.isEmpty else { throw Rejection(.invalidArgument, faults.joined(separator: "\n")) }
        return (parsed, others)
    }

    private func openStarts(of definitions: [DefinitionRecord], retired: [TextID: StartTriggers.Keys]) throws {
        for definition in definitions {
            let earlier = try state.definition(
                processID: definition.processID,
                version: definition.version - 1,
                tenantID: definition.tenantID
            )
            try liftQuarantines(endingWith: QuarantineText.newVersion(definition.processID))
            try startTriggers.openStartTriggers(of: definition, replacing: earlier, retired: retired)
        }
    }

    private func distribute(
        _ definitions: [DefinitionRecord],
        retiring retired: [RetiredDefinitionRecord],
        of deployment: Answer.Deployment,
        request: RequestID
    ) throws -> Answer? {
        // All groups of instances get the same transfer, so one sequence identifies it for all.
        let sequence = try state.lastSequence(sentTo: EngineGroups.instances) + 1
        transaction.receipt = .deployment(deployment.key, definitions: deployment.keys, transfer: sequence)
        for target in try state.instanceGroups() {
            let record = OutboxRecord(
                targetGroup: target,
                sequence: sequence,
                // The resources are in this group's state: with them in here, too, each would count twice.
                content: .deployment(definitions, retiring: retired),
                awaitingRequest: request,
                deployment: deployment
            )
            try emit(TransferQueued(record))
        }
        release(.outgoing)
        return nil
    }

    func deployed(_ definition: DefinitionRecord) -> Answer.DeployedProcess {
        Answer.DeployedProcess(
            definitionKey: definition.key,
            processID: definition.processID,
            version: definition.version,
            resourceName: definition.resourceName,
            tenantID: definition.tenantID
        )
    }

    /// Adds definitions that come from another group.
    func takeOver(
        _ definitions: [DefinitionRecord],
        _ resources: [ResourceRecord],
        retiring retired: [RetiredDefinitionRecord] = [],
        from source: GroupID,
        sequence: Int64
    ) throws {
        let closed = try retire(retired)
        // A new version of a file that is here already brings no second copy.
        for resource in resources where try state.resource(resource.key) == nil { try emit(ResourceAdded(resource)) }
        let isQuarantined = try quarantinedTransfer(sequence, from: source, definitions)
        for definition in definitions {
            let earlier = try state.latestDefinition(processID: definition.processID, tenantID: definition.tenantID)
            try emit(DefinitionAdded(definition))
            // A group that is added gets the deleted ones, too.
            if definition.deletedAt != nil { continue }
            if isQuarantined {
                if let earlier { try startTriggers.closeStartTriggers(of: earlier.key) }
                continue
            }
            trapIfWanted("receive:", definition)
            try liftQuarantines(endingWith: QuarantineText.newVersion(definition.processID))
            try startTriggers.openStartTriggers(of: definition, replacing: earlier, retired: closed)
        }
    }

    /// Whether a transfer crashed the server when it was applied. It is applied anyway, so that later ones can be, but
    /// without its automatic starts. Its quarantine record is updated to say so.
    private func quarantinedTransfer(
        _ sequence: Int64,
        from group: GroupID,
        _ definitions: [DefinitionRecord]
    ) throws -> Bool {
        let subject = QuarantineSubject.text(ofTransfer: sequence, from: group)
        guard var record = quarantine(under: subject) else { return false }
        record.title = "the start events of " + definitions.map { "'\($0.processID)'" }.joined(separator: ", ")
        record.liftedBy = definitions.first.map { QuarantineText.newVersion($0.processID) }
        try emit(Quarantined(record))
        return true
    }

    private func trapIfWanted(_ place: String, _ definition: DefinitionRecord) {
        guard !environment.trappingElementIDs.isEmpty,
            environment.trappingElementIDs.contains(where: {
                $0.hasPrefix(place) && $0.dropFirst(place.count) == definition.processID
            })
        else { return }
        fatalError("process '\(definition.processID)' is set to trap the server")
    }
}

extension OutboxRecord {
    /// The transfer as it is sent, with the files of its definitions, which the state stores only once.
    package func withResources(from state: any GroupState) throws -> OutboxRecord {
        var complete = self
        complete.content = try content.withVariables(from: state)
        func resources(of definitions: [DefinitionRecord]) throws -> [ResourceRecord] {
            var seen: Set<Key> = []
            return try definitions.map(\.resourceKey).filter { seen.insert($0).inserted }
                .compactMap { try state.resource($0) }
        }
        switch content {
        case .files(let files, _):
            complete.content = .files(files, resources: try files.compactMap { try state.resource($0.key) })
        case .definitions(let definitions, let known) where known.isEmpty:
            complete.content = .definitions(definitions, resources: try resources(of: definitions))
        case .succession(let retired, let definitions, _):
            complete.content = .succession(retired, definitions, resources: try resources(of: definitions))
        default: break
        }
        return complete
    }
}
