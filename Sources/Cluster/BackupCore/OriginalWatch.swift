package import Records

/// Tells from the heartbeats in one backup location whether the original of a restored cluster still runs. It compares
/// what it reads with what it read before, and so trusts no other machine's clock. Durations are in milliseconds.
package struct OriginalWatch: Hashable, Sendable {
    package struct Beat: Hashable, Sendable {
        /// Differs from one beat to the next.
        package let mark: String
        package let interval: Int64

        package init(mark: String, interval: Int64) {
            self.mark = mark
            self.interval = min(max(interval, 1_000), 60_000)
        }
    }

    /// Of several locations, the highest counts.
    package enum Verdict: Comparable, Sendable {
        case gone, undecided, running
    }

    /// By the name of the file; nil while the location has never been read.
    private var beats: [String: Beat]?
    private var stillFor: Int64 = 0
    private var hasMoved = false

    package init(_ beats: [String: Beat]?) { self.beats = beats }

    /// - Parameter found: nil if the location cannot be read, which proves nothing.
    package mutating func observe(_ found: [String: Beat]?, after elapsed: Int64) {
        guard let found else { return }
        let changed = found.keys.filter { beats?[$0] != found[$0] }
        // A file that is seen for the first time may be an old one.
        if changed.contains(where: { beats?[$0] != nil }) { hasMoved = true }
        stillFor = changed.isEmpty ? stillFor + max(0, elapsed) : 0
        beats = found
    }

    package var verdict: Verdict {
        guard let beats else { return .undecided }
        guard let interval = beats.values.map(\.interval).max() else { return .gone }
        // A server that ran a moment ago is more likely to be stalled or restarting than lost.
        let patience = (4 * interval + 1_000) * (hasMoved ? 3 : 1)
        return stillFor >= patience ? .gone : hasMoved ? .running : .undecided
    }
}

extension OriginalWatch: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(beats) { writer, beats in
            writer.write(UInt64(beats.count))
            for (name, beat) in beats.sorted(by: { $0.key < $1.key }) {
                writer.write(name)
                writer.write(beat.mark)
                writer.write(beat.interval)
            }
        }
        writer.write(stillFor)
        writer.write(hasMoved)
    }

    package init(from reader: inout ByteReader) throws {
        let list = try reader.optional { reader in
            try reader.list { (try $0.string(), Beat(mark: try $0.string(), interval: try $0.int64())) }
        }
        beats = list.map { Dictionary($0) { $1 } }
        stillFor = try reader.bounded()
        hasMoved = try reader.bool()
    }
}
