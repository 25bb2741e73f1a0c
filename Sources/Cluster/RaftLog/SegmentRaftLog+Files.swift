import System

/// Inspects a log's files without opening the log.
extension SegmentRaftLog {
    /// Whether the folder contains a non-empty segment.
    package static func isThere(in path: String) -> Bool {
        let folder = SystemFolder(path)
        let names = (try? folder.names()) ?? []
        return names.contains { name in
            guard SegmentName.number(of: name) != nil else { return false }
            return (try? folder.open(name)?.byteCount()) ?? 0 > 0
        }
    }

    /// The offset of a segment's last write; nil if the bytes are not a segment. Damage from there on can look like a
    /// torn write, unless the log was closed cleanly.
    package static func newestWrite(in segment: [UInt8]) -> Int? {
        segment.withUnsafeBytes { bytes in
            guard var scan = try? SegmentScan(bytes, of: "") else { return nil }
            var newest: Int?
            while let start = (try? scan.next(in: bytes))?.first?.start { newest = start }
            return newest
        }
    }
}
