import CZstd

/// Compresses bytes into a Zstandard frame (RFC 8878). The output is deterministic for a given library version.
///
/// Not thread-safe: it reuses the library's context between calls.
package final class Compressor {
    /// Higher levels are slower and save little: half of the output at the usual level is keys that never repeat.
    package enum Level: Int32 {
        /// Match finding only. For a few kilobytes, building Huffman tables would double the time.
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
            // The buffer is too small exactly when the frame would not be shorter.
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

    /// - Parameter count: the decompressed size. That much memory is allocated, so the caller must bound it.
    /// - Returns: nil if the frame is damaged or has a different size.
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
