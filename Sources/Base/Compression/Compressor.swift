import CZstd

/// Writes bytes in fewer bytes, as a frame of Zstandard (RFC 8878). The same bytes always give the same frame, as long
/// as the library is the same.
///
/// Used by one thread at a time: it keeps the library's working memory from one call to the next.
package final class Compressor {
    /// Better ones take longer and save little: half of what is left at the usual level are keys that never repeat.
    package enum Level: Int32 {
        /// Only finds repetitions. For a few kilobytes the tables of a Huffman code take as long as all the rest.
        case quick = -1
        case usual = 1
    }

    private lazy var context = ZSTD_createCCtx()
    private var room: [UInt8] = []

    package init() {}

    deinit { ZSTD_freeCCtx(context) }

    /// - Returns: the frame; nil if it would not be shorter than the bytes.
    package func compress(_ bytes: [UInt8], level: Level = .usual) -> [UInt8]? {
        guard !bytes.isEmpty, let context else { return nil }
        if room.count < bytes.count { room = [UInt8](repeating: 0, count: bytes.count) }
        let written = room.withUnsafeMutableBytes { room in
            // It has no room only if the frame is not shorter.
            ZSTD_compressCCtx(context, room.baseAddress, bytes.count - 1, bytes, bytes.count, level.rawValue)
        }
        return ZSTD_isError(written) == 0 ? Array(room[..<written]) : nil
    }
}

/// Reads what a `Compressor` wrote, on this machine or another one. Used by one thread at a time.
package final class Decompressor {
    private lazy var context = ZSTD_createDCtx()

    package init() {}

    deinit { ZSTD_freeDCtx(context) }

    /// - Parameter count: of the bytes that the frame holds. The caller has bounded it: so much memory is taken.
    /// - Returns: nil if the frame is damaged, or holds another number of bytes.
    package func decompress(_ frame: ArraySlice<UInt8>, count: Int) -> [UInt8]? {
        guard count > 0, let context else { return nil }
        let bytes = frame.withUnsafeBytes { frame in
            [UInt8](unsafeUninitializedCapacity: count) { room, filled in
                let read = ZSTD_decompressDCtx(context, room.baseAddress, room.count, frame.baseAddress, frame.count)
                filled = ZSTD_isError(read) == 0 ? read : 0
            }
        }
        return bytes.count == count ? bytes : nil
    }
}
