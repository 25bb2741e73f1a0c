import StorageFiles

/// What can be said of a log's files without opening it.
extension SegmentRaftLog {
    /// Whether there is something of a log in a folder of the system's.
    package static func isThere(in path: String) -> Bool {
        let folder = SystemFolder(path)
        let names = (try? folder.names()) ?? []
        return names.contains { name in
            guard SegmentName.number(of: name) != nil else { return false }
            return (try? folder.open(name)?.byteCount()) ?? 0 > 0
        }
    }

    /// Where the newest write of a segment begins: what is damaged from there on may look as if the write had been cut
    /// short, unless the log was closed. Nil for other bytes.
    package static func newestWrite(in segment: [UInt8]) -> Int? {
        segment.withUnsafeBytes { bytes in
            guard var scan = try? SegmentScan(bytes, of: "") else { return nil }
            var newest: Int?
            while let start = (try? scan.next(in: bytes))?.first?.start { newest = start }
            return newest
        }
    }
}
