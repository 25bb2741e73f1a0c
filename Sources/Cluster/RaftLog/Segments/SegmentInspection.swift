import System

/// Verifies a segment's checksums for the background scan, concurrently with appends.
struct SegmentInspection {
    let file: any StorageFile
    let name: String
    /// Bytes from here on may be being written; nil for a segment that has a successor.
    let end: Int?

    private static let pieceBytes = 1 << 18

    /// A description of the damage; nil if there is none. `pause` is called with the size of each chunk.
    func finding(_ pause: (_ bytes: Int) throws -> Void) throws -> String? {
        let size = try self.end ?? self.file.byteCount()
        var bytes: [UInt8] = []
        bytes.reserveCapacity(size)
        while bytes.count < size {
            let piece = try self.file.read(min(Self.pieceBytes, size - bytes.count), at: bytes.count)
            guard !piece.isEmpty else { break }
            bytes += piece
            try pause(piece.count)
        }
        return bytes.withUnsafeBytes { bytes in
            do throws(RaftLogError) {
                var scan = try SegmentScan(bytes, of: self.name)
                var last: [SegmentRecord] = []
                while let records = try scan.next(in: bytes) { last = records }
                // A process that crashed left no seal; the last batch is then followed by zeros.
                let isWhole = scan.place.offset == bytes.count
                let mayEndEarly = self.end == nil && last.last?.kind != SegmentRecord.Kind.seal.rawValue
                guard !isWhole, !mayEndEarly else { return nil }
                return "The record at byte \(scan.place.offset) of '\(self.name)' is damaged"
            } catch {
                return error.description
            }
        }
    }
}
