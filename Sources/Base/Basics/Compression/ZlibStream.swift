import CZlib

/// One direction of zlib: the gzip (RFC 1952), zlib (RFC 1950) and raw deflate (RFC 1951) formats.
package final class ZlibStream {
    /// The values are zlib's `windowBits`, each with the largest window.
    package enum Format: Int32 {
        case raw = -15
        case zlib = 15
        case gzip = 31
        /// For reading: the header decides.
        case gzipOrZlib = 47
    }

    package enum Status {
        case running
        /// No progress is possible without more input.
        case needsInput
        /// At the end of the data, or of one gzip member.
        case ended
        case damaged
    }

    /// zlib keeps the address of its stream.
    private let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
    private let isReading: Bool

    package init(_ format: Format, isReading: Bool = true) {
        self.isReading = isReading
        stream.initialize(to: z_stream())
        let (bits, size) = (format.rawValue, Int32(MemoryLayout<z_stream>.size))
        let status =
            isReading
            ? inflateInit2_(stream, bits, ZLIB_VERSION, size)
            : deflateInit2_(stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, bits, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION, size)
        precondition(status == Z_OK, "zlib is out of memory")
    }

    deinit {
        _ = isReading ? inflateEnd(stream) : deflateEnd(stream)
        stream.deallocate()
    }

    /// Calls zlib once for at most `limit` bytes, and removes from the input what it has used.
    package func step(_ input: inout ArraySlice<UInt8>, limit: Int, isLast: Bool = false) -> ([UInt8], Status) {
        var code = Z_OK
        let output = [UInt8](unsafeUninitializedCapacity: limit) { output, count in
            input.withUnsafeBufferPointer { input in
                stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                (stream.pointee.avail_in, stream.pointee.avail_out) = (UInt32(input.count), UInt32(limit))
                stream.pointee.next_out = output.baseAddress
                code = isReading ? inflate(stream, Z_NO_FLUSH) : deflate(stream, isLast ? Z_FINISH : Z_NO_FLUSH)
            }
            count = limit - Int(stream.pointee.avail_out)
        }
        input = input.suffix(Int(stream.pointee.avail_in))
        switch code {
        case Z_OK: return (output, .running)
        case Z_BUF_ERROR: return (output, .needsInput)
        case Z_STREAM_END: return (output, .ended)
        default: return (output, .damaged)
        }
    }

    /// Prepares to read another gzip member.
    package func reset() { inflateReset(stream) }
}
