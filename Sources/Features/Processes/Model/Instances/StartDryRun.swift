import BPMNModel
import Basics
package import Records

extension Command {
    /// Starts a bundle's model for a dry run as a private version, so that nothing is deployed.
    package struct StartDryRun: Hashable, Sendable {
        /// One file, whose model the compiler has made harmless.
        private var resources: [DeploymentResource]
        private var variables: VariableDocument
        package private(set) var tenantID: String

        package init(_ model: DeploymentResource, variables: VariableDocument, tenantID: String) {
            self.resources = [model]
            self.variables = variables
            self.tenantID = tenantID
        }
    }
}

extension Command.StartDryRun: EngineCommand, FieldCoded {
    package static let number: UInt16 = 6_350
    package static let name = "START_DRY_RUN"
    package static let blank = Self(DeploymentResource(name: "", content: []), variables: .init(), tenantID: "")

    /// So many earlier dry runs of a bundle are searched for the same model.
    private static let reuseLimit = 20
    /// For one bundle. Ended runs refer to them, so they are permanent, like deployed versions.
    private static let versionLimit: Int32 = 5_000

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("resources", &resources)
        try visitor.field("variables", &variables)
        try visitor.field("tenantId", &tenantID)
    }

    package var culprit: Culprit { .command(.deployment, name: resources.first?.name ?? "") }
    package var byteCount: Int { resources.byteCount + variables.byteCount }
    package var sizeRefusal: Rejection? { CommandSize.refusal(of: resources) ?? CommandSize.refusal(of: variables) }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        try access.require(.deploy)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        let definition = try version(in: execution)
        return try execution.instances.start(definition, creation(of: definition.key), request: request)
    }

    package func repetition(_ receipt: Receipt, in execution: Execution) throws -> Repetition {
        try creation(of: Key(0)).repetition(receipt, in: execution)
    }

    private func creation(of definition: Key) -> Command.CreateInstance {
        Command.CreateInstance(definition: .key(definition), variables: variables, tenantID: tenantID)
    }

    /// The private version of an earlier dry run of the same file, or else a new one.
    private func version(in execution: Execution) throws -> DefinitionRecord {
        let reader = execution.environment.modelReader
        guard let file = resources.first,
            let model = try reader.models(in: file.content, resourceName: file.name).first
        else { throw Rejection(.invalidArgument, "A dry run needs a bundle") }
        try execution.transaction.require(FeatureLevel(model.featureLevel))
        try execution.dataTypes.checkTypes(of: model, tenantID: tenantID)
        let hash = StableHash.of(file.content)
        let lowest = try execution.state.rows(DefinitionRecord.self)
            .scan(DefinitionRecord.version, [.text(model.id), .text(tenantID)], limit: Self.reuseLimit)
        for known in lowest where known.isDryRun && known.resourceHash == hash {
            if try execution.state.resource(known.resourceKey)?.content == file.content { return known }
        }
        // Clients write -1 for the latest version.
        let number = min(lowest.first?.version ?? 0, -1) - 1
        guard -number - 1 <= Self.versionLimit else {
            throw Rejection(
                .invalidState,
                "The bundle '\(model.id)' has had dry runs of \(Self.versionLimit) different files, the limit. "
                    + "Give it another name for further dry runs"
            )
        }
        let resource = ResourceRecord(key: execution.newKey(), name: file.name, content: file.content)
        try execution.emit(ResourceAdded(resource))
        let definition = DefinitionRecord(
            key: execution.newKey(),
            processID: model.id,
            version: number,
            tenantID: tenantID,
            name: model.name,
            versionTag: DefinitionRecord.dryRunTag,
            deploymentKey: execution.newKey(),
            resourceName: file.name,
            resourceHash: hash,
            resourceKey: resource.key,
            deployedAt: execution.now,
            deletedAt: execution.now
        )
        try execution.emit(DefinitionAdded(definition))
        return definition
    }
}
