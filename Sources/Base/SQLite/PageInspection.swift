/// Verifies all page checksums of a database file for the background scan, concurrently with writers. It bypasses
/// SQLite, so a page that is being written may look damaged; such a page is read again a moment later.
package struct PageInspection {
    package struct Result: Hashable, Sendable {
        package var pages: UInt64 = 0
        package var bytes: UInt64 = 0
        package var damaged: [PageDamage] = []
    }

    /// The scan stops after this many damaged pages.
    private static let findingLimit = 100
    private static let pieceBytes = 1 << 18

    /// - Parameters:
    ///   - path: for the findings.
    ///   - pause: called with the size of each chunk; may block to throttle, or throw to cancel.
    ///   - settle: waits for a write in progress to finish.
    /// - Throws: `SQLiteError` for a file that cannot be read.
    package static func inspect(
        _ file: StoredFile,
        path: String,
        pause: (_ bytes: Int) throws -> Void = { _ in },
        settle: () -> Void = {}
    ) throws -> Result {
        var result = Result()
        let size = Int(try file.byteCount())
        guard size > 0, let pageBytes = try self.pageBytes(of: file, size: size) else {
            if size > 0 { result.damaged.append(PageDamage(path: path, place: .page(1))) }
            return result
        }
        let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: max(Self.pieceBytes, pageBytes), alignment: 16)
        defer { memory.deallocate() }
        var offset = 0
        while offset < size, result.damaged.count < Self.findingLimit {
            let count = min(memory.count / pageBytes * pageBytes, size - offset)
            let piece = UnsafeMutableRawBufferPointer(rebasing: memory[..<count])
            // The file may have become shorter meanwhile.
            guard try Int(file.byteCount()) >= offset + count else { break }
            try file.read(into: piece, at: Int64(offset))
            for start in stride(from: 0, to: count, by: pageBytes) {
                let number = UInt64((offset + start) / pageBytes) + 1
                result.pages += 1
                let isWhole = count - start >= pageBytes
                let page = UnsafeMutableRawBufferPointer(rebasing: piece[start..<min(count, start + pageBytes)])
                if isWhole, self.isSound(UnsafeRawBufferPointer(page), number) { continue }
                if isWhole, try self.isSoundLater(file, page, number, settle) { continue }
                result.damaged.append(PageDamage(path: path, place: .page(number)))
            }
            result.bytes += UInt64(count)
            offset += count
            try pause(count)
        }
        return result
    }

    /// A page of zeros was allocated by SQLite but never written.
    static func isSound(_ page: UnsafeRawBufferPointer, _ number: UInt64) -> Bool {
        guard let start = page.baseAddress else { return false }
        return PageChecksum.isSound(start, count: page.count, number: number) || page.allSatisfy { $0 == 0 }
    }

    private static func isSoundLater(
        _ file: StoredFile,
        _ page: UnsafeMutableRawBufferPointer,
        _ number: UInt64,
        _ settle: () -> Void
    ) throws -> Bool {
        for _ in 0..<3 {
            settle()
            try file.read(into: page, at: Int64(number - 1) * Int64(page.count))
            if self.isSound(UnsafeRawBufferPointer(page), number) { return true }
        }
        return false
    }

    /// The page size from the file header; nil if it is invalid.
    private static func pageBytes(of file: StoredFile, size: Int) throws -> Int? {
        guard size >= 512 else { return nil }
        var head = [UInt8](repeating: 0, count: 18)
        try head.withUnsafeMutableBytes { try file.read(into: $0, at: 0) }
        let stored = Int(head[16]) << 8 | Int(head[17])
        let count = stored == 1 ? 65_536 : stored
        return PageChecksum.isPageSize(count) && size >= count ? count : nil
    }
}
