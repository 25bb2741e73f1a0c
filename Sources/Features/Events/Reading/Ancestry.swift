import Basics
package import EventStream

/// The restores that led to this cluster.
package struct Ancestry: Sendable {
    /// Oldest first.
    package let forks: [StreamFork]
    /// The id that the cluster had before the first of them; nil without any.
    package let firstClusterID: String?

    init(_ restores: [RestoreRecord]) {
        (forks, firstClusterID) = (restores.map(\.fork), restores.first?.previousClusterID)
    }

    /// Marks an event as read in this cluster. An id from after a restore names its fork, since a lost event may
    /// have had the same index, and even the same time.
    func adopt(_ event: inout CloudEvent) {
        event.lineage = forks
        guard !event.isPublished, let fork = forks.last(where: { $0.precedes(event) }) else { return }
        event.id += "-" + fork.name
    }

    /// The order in which groups are merged: by time, but a restore's event comes before all that happened after it.
    func rank(of event: CloudEvent) -> (Int, GroupTime) {
        guard let fork = forks.last(where: { $0.precedes(event) }) else { return (0, event.time) }
        return (fork.generation, event.type == CloudEvent.restoredType ? 0 : event.time)
    }

    /// Whether a position of group 0 is past the events of all restores.
    func isAnnounced(at position: EventPosition) -> Bool {
        forks.last.map { position.sequence > $0.end[.cluster].sequence } ?? true
    }
}
