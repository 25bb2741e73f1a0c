import Basics

/// Keeps the indexes of a group's history up to date, the newest partition first. Used by the archiver's thread.
///
/// An index holds nothing that its partition lacks. So one that fails is deleted and built again later, and queries
/// read the partition meanwhile.
package final class HistoryIndexer {
    /// Fewer instances are cheaper to look at in each query than to index.
    private static let smallestBatch = 64
    /// A survey waits while this many instances are pending.
    private static let surveyLead = 16_384

    private var folder: HistoryFolder
    private let report: (any Error) -> Void
    private var current: PartitionIndexer?
    /// The closed partitions whose index is complete.
    private var sealed: Set<GroupTime> = []
    private var failures: [GroupTime: (pause: Duration, retry: ContinuousClock.Instant)] = [:]

    package init(folder: HistoryFolder, report: @escaping (any Error) -> Void) {
        self.folder = folder
        self.report = report
    }

    package func switchTo(folder: HistoryFolder) {
        self.folder = folder
        current = nil
        sealed = []
        failures = [:]
    }

    /// They are reopened on demand.
    package func closeFiles() { current = nil }

    package var hasWork: Bool { next != nil }

    private var next: (partition: GroupTime, isClosed: Bool)? {
        for (age, partition) in folder.partitions.reversed().map(\.start).enumerated() {
            guard folder.damage(of: partition) == nil, failures[partition]?.retry ?? .now <= .now else { continue }
            let entry = folder.coverage[partition]
            let isBehind =
                age == 0
                ? entry.pending.count >= Self.smallestBatch : !entry.pending.isEmpty || !sealed.contains(partition)
            if isBehind || entry.surveyed < .max || entry.isDamaged { return (partition, age > 0) }
        }
        return nil
    }

    /// Indexes for about this long, or until nothing is left.
    package func work(for time: Duration) {
        let end = ContinuousClock.now + time
        while .now < end, let (partition, isClosed) = next {
            let entry = folder.coverage[partition]
            if entry.isDamaged {
                discard(partition)
            } else if entry.surveyed < .max, entry.pending.count < Self.surveyLead {
                attempt(partition) { try $0.survey() }
            } else if !entry.pending.isEmpty {
                sealed.remove(partition)
                attempt(partition) { try $0.indexPending(until: end) }
            } else if isClosed {
                attempt(partition) { try $0.seal() }
                sealed.insert(partition)
                current = nil
            }
        }
        if let open = current?.partition, !folder.contains(start: open) { current = nil }
    }

    /// Call before instances are deleted from a partition.
    func forget(_ instances: [Int64], in partition: GroupTime) {
        attempt(partition) { try $0.forget(instances) }
    }

    private func attempt(_ partition: GroupTime, _ body: (PartitionIndexer) throws -> Void) {
        do {
            if current?.partition != partition { current = try PartitionIndexer(partition, in: folder) }
            try current.map(body)
        } catch {
            report(error)
            discard(partition)
        }
    }

    private func discard(_ partition: GroupTime) {
        folder.coverage.change(partition) { $0.reset() }
        current = nil
        sealed.remove(partition)
        do { try folder.removeIndex(of: partition) } catch { report(error) }
        let pause = min((failures[partition]?.pause ?? .milliseconds(500)) * 2, .seconds(3_600))
        failures[partition] = (pause, .now + pause)
    }
}
