import BackupCore
import Basics
import RaftCore
import StateMachine
import StateStore

extension BackupFolder {
    /// Has the number of the last chunk, so that it does not cover a log that was continued after all.
    private static let abandonedName = "abandoned"

    /// Nil for a backup of a release that recorded none.
    func origin() throws -> BackupOrigin? {
        try files.read(BackupOrigin.fileName, limit: BackupManifest.byteLimit).map { bytes in
            try Self.decode("\(path)/\(BackupOrigin.fileName)") { try BackupOrigin(decoding: bytes) }
        }
    }

    /// Damage only shortens what is known. A restore or a verification reports it.
    func span() throws -> BackupSpan {
        var span = BackupSpan(name: name, manifest: manifest)
        for case let snapshot? in manifest.snapshots.map({ try? SnapshotManifest(encoded: $0) }) {
            let position = snapshot.position
            span.ends[snapshot.group] = EntryID(term: position.appliedTerm, index: position.appliedIndex)
        }
        do { span.origin = try origin() ?? BackupOrigin() } catch is BackupDamage {}
        do { try findEnds(of: &span) } catch is BackupDamage {}
        span.isAbandoned = try isAbandoned()
        return span
    }

    /// An idle group's last entry may be thousands of chunks back, so it is found by bisection.
    private func findEnds(of span: inout BackupSpan) throws {
        let last = try chunk(lastChunkNumber())
        var ends: [Int64: [GroupID: LogIndex]] = [:]
        func note(_ chunk: LogChunk) {
            ends[chunk.number] = Dictionary(chunk.runs.map { ($0.group, $0.end) }) { $1 }
            for run in chunk.runs {
                guard let entry = run.entries.last, entry.index >= span.ends[run.group]?.index ?? .zero else {
                    continue
                }
                (span.ends[run.group], span.endHashes[run.group]) = (entry.id, entry.hashValue)
            }
        }
        span.reach = last.time
        note(last)
        for run in last.runs {
            var (low, high) = (Int64(0), last.number)
            while span.ends[run.group]?.index ?? .zero < run.end, low + 1 < high {
                let middle = (low + high) / 2
                if ends[middle] == nil { note(try chunk(middle)) }
                if ends[middle]?[run.group] == run.end { high = middle } else { low = middle }
            }
        }
    }

    func isAbandoned() throws -> Bool {
        do {
            return try files.read(Self.abandonedName, limit: 32).map { try $0 == abandonment() } ?? false
        } catch is BackupDamage {
            return false
        }
    }

    /// Records that an operator has chosen another history.
    func abandon() throws { try files.write(abandonment(), to: Self.abandonedName) }

    private func abandonment() throws -> [UInt8] { Array("\(try lastChunkNumber())\n".utf8) }
}
