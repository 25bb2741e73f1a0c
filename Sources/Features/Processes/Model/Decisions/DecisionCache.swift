import DMN
import Records

/// A deployed DMN file, ready for evaluation.
struct CompiledDecisions {
    let model: DecisionModel
    /// The versions of the decisions by id, for each imported file by its name, and for this file under nil.
    let versions: [String?: [TextID: FileVersionRecord]]
}

/// Compiled DMN files by the key of their decision requirements. They never change, so only a rollback can make an
/// entry wrong.
final class DecisionCache {
    /// Of the source files.
    private static let byteLimit = 32 << 20
    private var files: [Key: CompiledDecisions] = [:]
    private var bytes = 0
    var hasNewSinceMark = false

    func decisions(_ key: Key, in state: any GroupState) throws -> CompiledDecisions {
        if let known = files[key] { return known }
        var sources: [DeploymentResource] = []
        var versions: [String?: [TextID: FileVersionRecord]] = [:]
        for source in [key] + (try state.fileVersion(key)?.importedKeys ?? []) {
            guard let resource = try state.resource(source) else {
                throw ExecutionFault("The DMN file \(source) is missing from the state")
            }
            let parts = try state.parts(of: source).map { (TextID($0.resourceID), $0) }
            versions[sources.isEmpty ? nil : resource.name] = Dictionary(parts) { first, _ in first }
            sources.append(DeploymentResource(name: resource.name, content: resource.content))
        }
        let model: DecisionModel
        do throws(Rejection) {
            model = try sources[0].decisionModel(beside: sources)
        } catch {
            throw ExecutionFault("Cannot read the DMN file \(key): \(error.reason)")
        }
        if bytes + sources.byteCount > Self.byteLimit { removeAll() }
        let compiled = CompiledDecisions(model: model, versions: versions)
        files[key] = compiled
        bytes += sources.byteCount
        hasNewSinceMark = true
        return compiled
    }

    func removeAll() {
        files.removeAll()
        bytes = 0
    }
}
