import StorageFiles

/// Compares a segment with its checksums, beside whoever appends to it: for a background scan.
struct SegmentInspection {
    let file: any StorageFile
    let name: String
    /// What is behind this may be written at this moment; nil for a segment that has a successor.
    let end: Int?

    private static let pieceBytes = 1 << 18

    /// What is damaged, in words; nil if nothing is. `pause` is called after each piece with its size.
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
                // A process that ended early has left no seal; then there are zeros behind the last batch.
                let isWhole = scan.place.offset == bytes.count
                let mayEndEarly = self.end == nil && last.last?.kind != SegmentRecord.Kind.seal.rawValue
                guard !isWhole, !mayEndEarly else { return nil }
                return "Expected a sound record at byte \(scan.place.offset) of '\(self.name)', but got a damaged one"
            } catch {
                return error.description
            }
        }
    }
}
