package import Identity

/// Tells who may log in and what they may do, from this node's own copy (`docs/internals/security.md`).
package protocol IdentityGateway: Sendable {
    /// What the node has at this moment, however old.
    var lastKnown: IdentityBook { get }

    /// What requests are checked against: no change that was answered is missing from it. It rarely waits.
    ///
    /// - Parameter isStrict: whether a node that is cut off from the majority of group 0 refuses to go on with what it
    ///   has.
    /// - Returns: nil if the node cannot be sure.
    func inForce(isStrict: Bool) async -> IdentityBook?

    /// Waits until all that is committed by now is in force on every node that serves.
    ///
    /// - Returns: the nodes that have not confirmed it. They are down, serve nobody, or are cut off from the majority.
    func spread() async -> [UInt64]
}
