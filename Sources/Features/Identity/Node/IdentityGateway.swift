package import Identity

/// Provides users and their permissions, from this node's own copy (`docs/internals/security.md`).
package protocol IdentityGateway: Sendable {
    /// What the node has at this moment, however old.
    var lastKnown: IdentityRegistry { get }

    /// Whether the node has tried in vain to confirm `lastKnown`, which may therefore lack a revocation.
    var isUnconfirmed: Bool { get }

    /// The identities that requests are checked against, including every acknowledged change. It rarely waits.
    ///
    /// - Parameter isStrict: whether a node that is cut off from the majority of group 0 refuses to use its own copy.
    /// - Returns: nil if the node cannot be sure.
    func inForce(isStrict: Bool) async -> IdentityRegistry?

    /// Waits until all that is committed by now is in force on every node that serves.
    ///
    /// - Returns: the nodes that have not confirmed it. They are down, serve nobody, or are cut off from the majority.
    func spread() async -> [UInt64]
}
