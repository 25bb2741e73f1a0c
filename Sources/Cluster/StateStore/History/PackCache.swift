import Basics

/// An LRU cache of packs, for all partitions that one thread reads.
final class PackCache {
    struct ID: Hashable {
        var partition: GroupTime
        var pack: Int64
        var revision: Int64
    }

    private let byteLimit: Int
    private var kept: [ID: (rows: PackedRows, lastUse: UInt64)] = [:]
    private(set) var byteCount = 0
    private var uses: UInt64 = 0

    init(byteLimit: Int = 4 << 20) { self.byteLimit = byteLimit }

    func rows(_ id: ID) -> PackedRows? {
        guard let index = kept.index(forKey: id) else { return nil }
        uses += 1
        kept.values[index].lastUse = uses
        return kept.values[index].rows
    }

    func keep(_ rows: PackedRows, _ id: ID) {
        uses += 1
        byteCount += rows.byteCount
        kept[id] = (rows, uses)
        while byteCount > byteLimit, kept.count > 1, let oldest = kept.min(by: { $0.value.lastUse < $1.value.lastUse })
        {
            byteCount -= oldest.value.rows.byteCount
            kept[oldest.key] = nil
        }
    }

    func forget(_ partition: GroupTime) {
        kept = kept.filter { $0.key.partition != partition }
        byteCount = kept.values.reduce(0) { $0 + $1.rows.byteCount }
    }
}
