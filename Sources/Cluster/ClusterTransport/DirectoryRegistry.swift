package import Basics

/// Durably records each member's data folder id. A reformatted folder has lost its node's votes and acknowledgements,
/// and must not return under the same node id. Used by the transport's thread.
package protocol DirectoryRegistry: Sendable {
    /// A node's recorded folder; nil if it was not seen yet, or was removed.
    func directory(of node: NodeID) -> String?
    /// Records the folder of an accepted node, if it is a member. Blocks for one sync at most, and for none if the
    /// folder is already known.
    func remember(_ directory: String, of node: NodeID)
}
