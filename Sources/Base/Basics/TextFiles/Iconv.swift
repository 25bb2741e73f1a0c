import CIconv

/// Converts a stream of text from one encoding to another. It is the only code that calls iconv.
package final class Iconv {
    private let converter: iconv_t

    /// Nil if the system does not know one of the names.
    package init?(from source: String, to target: String) {
        // A suffix like //IGNORE would drop characters.
        let areNames = [source, target].allSatisfy { name in
            !name.isEmpty && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
        }
        guard areNames, let converter = iconv_open(target, source), Int(bitPattern: converter) != -1 else { return nil }
        self.converter = converter
    }

    deinit { iconv_close(converter) }

    /// Removes from `input` what it has converted. Unless this is the last piece, a cut character stays there.
    ///
    /// - Returns: false if `input` now begins with bytes that cannot be converted.
    package func convert(_ input: inout ArraySlice<UInt8>, into output: inout [UInt8], isLast: Bool) -> Bool {
        var (left, error) = (input.count, E2BIG)
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 32 << 10) { buffer in
            input.withUnsafeBytes { bytes in
                var source = UnsafeMutablePointer(mutating: bytes.baseAddress?.assumingMemoryBound(to: CChar.self))
                func step(_ call: (inout UnsafeMutablePointer<CChar>?, inout Int) -> Int32) {
                    var target = UnsafeMutableRawPointer(buffer.baseAddress)?.assumingMemoryBound(to: CChar.self)
                    var room = buffer.count
                    error = call(&target, &room)
                    output += UnsafeBufferPointer(start: buffer.baseAddress, count: buffer.count - room)
                }
                while error == E2BIG { step { left == 0 ? 0 : thalweg_iconv(converter, &source, &left, &$0, &$1) } }
                // Encodings with shift states or combining marks hold something back until the end.
                if isLast, error == 0 { step { thalweg_iconv(converter, nil, nil, &$0, &$1) } }
            }
        }
        input = input.suffix(left)
        return error == 0 || error == EINVAL && !isLast
    }
}
