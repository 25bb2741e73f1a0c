import CZstd

/// A sequence of Zstandard frames, readable by the `zstd` program. Each has its content size and a checksum.
package struct FrameStream: Sendable {
    /// The largest decompressed size of a frame.
    package static let frameBytes = 4 << 20

    private var pending: ArraySlice<UInt8> = []

    package init() {}

    /// Compresses the bytes, which may be empty, into one frame.
    package static func frame(of bytes: [UInt8]) -> [UInt8] {
        let context = ZSTD_createCCtx()
        defer { ZSTD_freeCCtx(context) }
        precondition(context != nil, "out of memory")
        ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, 1)
        ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1)
        let room = UnsafeMutableRawBufferPointer.allocate(byteCount: ZSTD_compressBound(bytes.count), alignment: 1)
        defer { room.deallocate() }
        let written = ZSTD_compress2(context, room.baseAddress, room.count, bytes, bytes.count)
        precondition(ZSTD_isError(written) == 0, "out of memory")
        return Array(UnsafeRawBufferPointer(rebasing: room[..<written]))
    }

    /// Takes the next bytes of the stream.
    package mutating func add(_ bytes: [UInt8]) { pending = (Array(pending) + bytes)[...] }

    /// Whether more bytes are pending than any valid frame could have.
    package var isDamaged: Bool { pending.count > 2 * Self.frameBytes }

    /// The content of the next frame; nil if it is incomplete or damaged.
    package mutating func next() -> [UInt8]? {
        let (size, count) = pending.withUnsafeBytes {
            (ZSTD_findFrameCompressedSize($0.baseAddress, $0.count), ZSTD_getFrameContentSize($0.baseAddress, $0.count))
        }
        guard !pending.isEmpty, ZSTD_isError(size) == 0, count <= Self.frameBytes,
            let bytes = count == 0 ? [] : Decompressor().decompress(pending.prefix(size), count: Int(count))
        else { return nil }
        pending = pending.dropFirst(size)
        return bytes
    }
}
