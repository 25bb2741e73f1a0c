package import Gateway
package import StateMachine

/// Which rows of a view a caller may see. A view without a rule shows nothing, except to administrators.
package struct ViewRule: Sendable {
    package typealias Scope = @Sendable (Viewer, any QueryGateway, ReadConsistency) async throws -> [SearchFilter]

    let view: View
    let scope: Scope?
    let grants: @Sendable (Viewer) -> [SearchFilter]

    /// - Parameters:
    ///   - scope: the rows that exist for the caller; others are not found. By default, those of the caller's tenants.
    ///   - grants: those of them that the caller may read; others are forbidden.
    package init(_ view: View, scope: Scope? = nil, grants: @escaping @Sendable (Viewer) -> [SearchFilter]) {
        (self.view, self.scope, self.grants) = (view, scope, grants)
    }

    /// The caller may read a row if they have the permission on the resource id in its `field`.
    package init(_ view: View, needs permission: Permission, on field: String) {
        self.init(view) { $0.granted(permission, on: field) }
    }
}

/// A caller who reads a view. The methods return conditions that rows must all pass.
package struct Viewer: Sendable {
    package let access: Access
    package let view: View
    /// The filter of the caller's search; nil when they get one row.
    package let filter: SearchFilter?
    /// A second permission, required of rows that are searched in order to be changed.
    package let itemPermission: Permission?

    /// No row passes.
    package static let nothing = SearchFilter.any([])

    package func all(if isAllowed: Bool) -> [SearchFilter] { isAllowed ? [] : [Self.nothing] }

    package func granted(_ permission: Permission, on field: String) -> [SearchFilter] {
        self.view.oneOf(self.access.resources(permission), field)
    }

    package var ofOwnTenants: [SearchFilter] {
        guard self.view.fields.contains(where: { $0.name == "tenantId" }) else { return [Self.nothing] }
        return self.view.oneOf(self.access.tenants, "tenantId")
    }
}

extension View {
    /// - Parameter texts: nil for no condition.
    package func oneOf(_ texts: [String]?, _ field: String) -> [SearchFilter] {
        guard let texts else { return [] }
        guard !texts.isEmpty else { return [Viewer.nothing] }
        return [.compare(field: self.position(field), texts.count == 1 ? .equal : .in, values: texts.map { .text($0) })]
    }
}
