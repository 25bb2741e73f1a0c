import BPMNModel
import BPMNParsing
import BuiltInJobs
import Bundles
import CommandLineClient
import DMN
import ProcessEngine

/// All that a project has, with the values of one environment.
struct ProjectContents {
    let resources: [ProjectResource]
    /// For each resource, the ids under which the server versions it and its decisions. The file's own is the first.
    let identities: [[ItemID]]
    let settings: [Setting]
    let ids: Set<ItemID>

    init(of project: Project, _ environment: EnvironmentOptions) throws {
        resources = try project.resources()
        settings = try project.settings(environment)
        identities = try Self.identities(of: resources)
        ids = Set(identities.joined() + settings.map(\.id))
    }

    static func identities(of resources: [ProjectResource]) throws -> [[ItemID]] {
        let files = resources.map(\.stored)
        var owners: [ItemID: String] = [:]
        return try resources.map { resource in
            let ids: [ItemID]
            do { ids = try resource.ids(beside: files) } catch { throw ClientFailure.ofStrayFile(error) }
            for id in ids {
                guard let other = owners.updateValue(resource.path, forKey: id) else { continue }
                throw ClientFailure.usage(
                    "\(other) and \(resource.path) both define '\(id.name)'. Keep one, or \(ClientFailure.ignoring)"
                )
            }
            return ids
        }
    }
}

/// A file to deploy.
struct ProjectResource {
    let path: String
    /// As it is sent.
    let file: DeploymentResource
    /// As it is stored: a bundle is compiled.
    private(set) var stored: DeploymentResource

    init(path: String, in root: String) throws {
        let name = ProjectFiles.name(of: path)
        self.path = path
        file = DeploymentResource(name: name, content: try FileContents.resource(at: "\(root)/\(path)"))
        stored = file
        guard BundleFile.isNamed(name) else { return }
        stored.content = try CompiledBundle.compile(file.content, fileName: path, jobs: BuiltInJobs.declarations).model
    }

    fileprivate func ids(beside files: [DeploymentResource]) throws -> [ItemID] {
        if stored.hasDecisions {
            let model = try stored.decisionModel(beside: files)
            return [ItemID(ItemID.decisionFile, model.id)] + model.decisions.map { ItemID(ItemID.decision, $0.id) }
        }
        return try stored.identity(beside: files).map { [ItemID($0.kind?.rawValue ?? ItemID.file, $0.id)] }
            ?? BPMNParser.parse(stored.content, resourceName: path).processes.map { ItemID(ItemID.process, $0.id) }
    }
}
