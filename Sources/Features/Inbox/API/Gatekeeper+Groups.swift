package import HTTPAPI
import Identity
package import IdentityFeature
import ProcessesFeature

extension Gatekeeper: GroupDirectory {
    /// A directory's groups match in any case.
    package func unknownGroups(among names: [String], for call: Call) async throws -> Set<String> {
        guard !names.isEmpty else { return [] }
        let registry = try await call.identityRegistry()
        let foreign = Set(registry.people.flatMap(\.groups).map { $0.lowercased() })
        let own = registry.entities.filter { $0.entity.kind == .group }.map(\.entity.name)
        return Set(names).subtracting(own).filter { !foreign.contains($0.lowercased()) }
    }
}
