import BPMNModel
import Identifiers
import JSON
import Records

extension DeploymentResource {
    /// Decisions and forms count, so that they are refused instead of being stored without effect.
    private static let modelExtensions = ["", "bpmn", "bpmn2", "xml", "dmn", "form"]
    private static let idBytes = 1_024

    private var fileExtension: String { name.lastIndex(of: ".").map { name[$0...].dropFirst().lowercased() } ?? "" }

    /// Whether the engine reads the file, or only keeps it for workers.
    var isModel: Bool { Self.modelExtensions.contains(fileExtension) || BundleFile.isNamed(name) }

    /// Whether it is an RPA script: a JSON object that states its own id.
    package var isScript: Bool { fileExtension == "rpa" }

    /// What models call the file: by its name, unless it says otherwise.
    fileprivate func identity() throws -> (id: String, versionTag: String?) {
        guard isScript else { return (name, nil) }
        let script = (try? JSONParser.parse(content))?.objectValue
        let tag = script?["versionTag"]?.stringValue
        guard let id = script?["id"]?.stringValue, !id.isEmpty, id.utf8.count + (tag?.utf8.count ?? 0) <= Self.idBytes
        else {
            throw Rejection(
                .invalidArgument,
                "Expected '\(name)' to be a JSON object with an 'id' (at most \(Self.idBytes) bytes with its "
                    + "'versionTag'), but it is not"
            )
        }
        return (id, tag)
    }
}

/// Files that are deployed beside models, and the jobs that link to them.
extension Execution {
    /// Stores the files that have changed as new versions, and queues them for the groups of instances.
    ///
    /// - Returns: the version of each file.
    func deployFiles(_ resources: [DeploymentResource], tenantID: String, deployment: Key) throws -> [FileVersionRecord]
    {
        var files: [FileVersionRecord] = []
        for resource in resources {
            let (id, tag) = try resource.identity()
            if let other = files.first(where: { $0.resourceID.hasSameBytes(as: id) }) {
                throw Rejection(
                    .invalidArgument,
                    "Expected each resource id once in a deployment, but '\(id)' is that of '\(other.name)' and of "
                        + "'\(resource.name)'"
                )
            }
            let last = try state.newestFile(id, tenantID: tenantID) { _ in true }
            if let last, last.name == resource.name, try state.resource(last.key)?.content == resource.content {
                files.append(last)
                continue
            }
            let file = FileVersionRecord(
                key: newKey(),
                resourceID: id,
                name: resource.name,
                version: (last?.version ?? 0) + 1,
                versionTag: tag,
                tenantID: tenantID,
                deploymentKey: deployment
            )
            try emit(ResourceAdded(ResourceRecord(key: file.key, name: resource.name, content: resource.content)))
            try emit(FileVersionAdded(file))
            files.append(file)
        }
        let added = files.filter { $0.deploymentKey == deployment }
        guard !added.isEmpty, group == EngineGroups.cluster else { return files }
        for target in try state.instanceGroups() {
            let sequence = try state.lastSequence(sentTo: target) + 1
            let record = OutboxRecord(targetGroup: target, sequence: sequence, content: .files(added, resources: []))
            try emit(TransferQueued(record))
        }
        return files
    }

    /// The job header that tells a worker the keys of its resources.
    func header(of links: [LinkedResource], for definition: DefinitionRecord) throws -> String {
        var writer = JSONWriter()
        writer.beginArray()
        for link in links {
            writer.beginObject()
            writer.member("resourceKey", String(try file(link, for: definition).key.rawValue))
            writer.member("resourceType", link.resourceType)
            writer.member("linkName", link.linkName)
            writer.endObject()
        }
        writer.endArray()
        return String(decoding: writer.bytes, as: UTF8.self)
    }

    private func file(_ link: LinkedResource, for definition: DefinitionRecord) throws -> FileVersionRecord {
        let found = try state.newestFile(link.resourceID, tenantID: definition.tenantID) { file in
            switch link.bindingType {
            case .latest: file.deletedAt == nil
            case .versionTag: file.deletedAt == nil && file.versionTag == link.versionTag
            // It was in the deployment of the process, but has kept its version if it was unchanged.
            case .deployment: file.deploymentKey <= definition.deploymentKey
            }
        }
        if let found, found.deletedAt == nil { return found }
        let rest =
            switch link.bindingType {
            case .latest: "to be deployed, but it is not; deploy it"
            case .versionTag: "with version tag '\(link.versionTag ?? "")' to be deployed, but it is not; deploy it"
            case .deployment: "as it was deployed with the process, but it was deleted; migrate the instance"
            }
        throw StepFailure(
            type: .resourceNotFound,
            message: "Expected resource '\(link.resourceID)' \(rest) and resolve the incident"
        )
    }
}
