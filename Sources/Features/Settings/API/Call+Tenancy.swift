import Basics
import HTTPAPI
import Identity
import IdentityFeature
import StateMachine

extension Call {
    /// Without multi-tenancy everybody is in the default tenant. With it, set-up's runners must stay there, and other
    /// users of no tenant lose their work.
    ///
    /// - Returns: warnings.
    func prepareTenants(isTrial: Bool) async throws -> [String] {
        let registry = try await identityRegistry()
        var outsiders = registry.entities.map(\.entity).filter { user in
            user.kind == .user
                && !registry.closure(of: [user]).contains { $0.kind == .tenant || $0 == ReadyRoles.admin }
        }
        var warnings: [String] = []
        if let place = outsiders.firstIndex(of: .runnerAccount) {
            let membership = MemberRecord(outsiders.remove(at: place), of: EntityID(.tenant, defaultTenantID))
            if !isTrial { _ = try await submitFurther(Command(ChangeIdentity.assign(membership))) }
        }
        if registry[.runnerAccount] != nil {
            warnings.append(
                "the runners take no jobs of a new tenant until you run: thalweg tenants add TENANT --user "
                    + EntityID.runnerAccount.name
            )
        }
        guard !outsiders.isEmpty else { return warnings }
        let names =
            outsiders.prefix(10).map(\.name).joined(separator: ", ") + (outsiders.count > 10 ? " and others" : "")
        return warnings + [
            "users of no tenant will see no data and get no jobs: \(names). Run: thalweg tenants add '<default>' "
                + "--user NAME"
        ]
    }
}
