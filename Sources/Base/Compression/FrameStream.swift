import CZstd

/// Frames of Zstandard one after the other, as the program `zstd` reads them. Each says its size and has a checksum.
package struct FrameStream: Sendable {
    /// What a frame may hold.
    package static let frameBytes = 4 << 20

    private var pending: ArraySlice<UInt8> = []

    package init() {}

    /// One frame with these bytes, which may be none.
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

    /// Whether what `next` does not take can no longer become a frame.
    package var isDamaged: Bool { pending.count > 2 * Self.frameBytes }

    /// What the next frame holds; nil if it is not all there, or is damaged.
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
