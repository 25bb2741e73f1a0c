import Basics

/// A client's position in the stream, as an event id: a prefix of the cluster's id, then a log index for each group,
/// like `3f9a21c0.1-520.2-33`. Indexes are the same on every node, so any node can resume the stream.
struct EventPosition: Equatable {
    private let cluster: Substring
    var entries: [GroupID: LogIndex] = [:]

    init(clusterID: String) { self.cluster = clusterID.prefix(8) }

    /// Nil if the text is not an event id of this cluster.
    init?(_ text: String, clusterID: String) {
        self.init(clusterID: clusterID)
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.first == self.cluster else { return nil }
        for part in parts.dropFirst() {
            let numbers = part.split(separator: "-", omittingEmptySubsequences: false)
            guard numbers.count == 2, let group = UInt8(numbers[0]), let index = Int64(numbers[1]) else { return nil }
            self.entries[GroupID(UInt32(group))] = LogIndex(UInt64(index))
        }
    }

    var text: String {
        let groups = self.entries.sorted { $0.key < $1.key }.map { ".\($0.key.rawValue)-\($0.value.rawValue)" }
        return self.cluster + groups.joined()
    }
}
