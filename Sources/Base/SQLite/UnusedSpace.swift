import Glibc

/// Clears the unused space within a b-tree page ("Database File Format", 1.6).
///
/// When SQLite balances a tree, it leaves copies of rows there, even with `secure_delete`. They would outlive the rows.
enum UnusedSpace {
    /// Other pages begin with a page number, whose first byte is below every b-tree's type in files of fewer pages.
    /// Pointer maps would be an exception, but only auto-vacuum makes those.
    static let pageLimit: Int64 = 1 << 24

    /// - Parameter isSmallFile: whether the file has fewer pages than `pageLimit`. Only asked if something is left.
    static func clear(in page: UnsafeMutableRawPointer, count: Int, isFirst: Bool, isSmallFile: () -> Bool) {
        func number(at offset: Int) -> Int {
            Int(UInt16(bigEndian: page.loadUnaligned(fromByteOffset: offset, as: UInt16.self)))
        }
        let header = isFirst ? 100 : 0
        let headerBytes: Int
        switch page.load(fromByteOffset: header, as: UInt8.self) {
        case 2, 5: headerBytes = 12
        case 10, 13: headerBytes = 8
        default: return
        }
        let start = header + headerBytes + 2 * number(at: header + 3)
        let end = number(at: header + 5)
        guard start < end, end <= count - PageChecksum.byteCount else { return }
        // Compares each byte with the next.
        let isClear = page.load(fromByteOffset: start, as: UInt8.self) == 0
        if isClear, memcmp(page + start, page + start + 1, end - start - 1) == 0 { return }
        if isSmallFile() { memset(page + start, 0, end - start) }
    }
}
