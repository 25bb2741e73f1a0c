package import CommandLineClient
package import JSON

/// A default that this release changes.
package struct DefaultChange: Hashable, Sendable {
    /// For programs, like `script-stops`.
    let id: String
    let text: String
    let remedy: String
    let sparesDefaultTenant: Bool

    package init(_ id: String, _ text: String, remedy: String, sparesDefaultTenant: Bool = false) {
        (self.id, self.text, self.remedy, self.sparesDefaultTenant) = (id, text, remedy, sparesDefaultTenant)
    }
}

/// A kind of thing that users store, such as processes, and that a changed default may affect. `upgrade check` reads
/// them from a data folder. `cluster upgrade` reads them through the API, because its nodes run the previous release.
package struct UpgradeTopic: Sendable {
    /// A change, and the place that it concerns. That is empty if it concerns the whole.
    package typealias Finding = (change: DefaultChange, place: String)

    let kind: String
    let query: String
    let search: SearchRequest
    let nameField: String
    let content: @Sendable (JSONValue) -> APIRequest?
    let findings: @Sendable (_ name: String, _ content: [UInt8]) -> [Finding]

    /// - Parameters:
    ///   - query: SQL for the state of group 1, with the columns tenant, name and content.
    ///   - search: finds the same through the API. Its items have `tenantId` and `nameField`.
    ///   - content: asks for an item's content. Without it, the item itself is the content.
    package init(
        _ kind: String,
        query: String,
        search: SearchRequest,
        nameField: String,
        content: @escaping @Sendable (JSONValue) -> APIRequest? = { _ in nil },
        findings: @escaping @Sendable (_ name: String, _ content: [UInt8]) -> [Finding]
    ) {
        (self.kind, self.query, self.search, self.nameField) = (kind, query, search, nameField)
        (self.content, self.findings) = (content, findings)
    }
}
