/// The running checksum pair of a write-ahead file ("WAL-mode file format"), chained over the header and each frame.
struct WriteAheadChecksums {
    var first: UInt32 = 0
    var second: UInt32 = 0

    /// - Parameter bytes: a multiple of eight.
    mutating func add(_ bytes: UnsafeRawBufferPointer, isBigEndian: Bool) {
        guard let start = bytes.baseAddress else { return }
        var first = self.first
        var second = self.second
        var position = 0
        while position &+ 8 <= bytes.count {
            let left = start.loadUnaligned(fromByteOffset: position, as: UInt32.self)
            let right = start.loadUnaligned(fromByteOffset: position &+ 4, as: UInt32.self)
            first = first &+ (isBigEndian ? left.bigEndian : left.littleEndian) &+ second
            second = second &+ (isBigEndian ? right.bigEndian : right.littleEndian) &+ first
            position &+= 8
        }
        self.first = first
        self.second = second
    }

    /// Reads a big-endian number from the file's bytes.
    @inline(__always)
    static func stored(_ bytes: UnsafeMutableRawPointer, at position: Int) -> UInt32 {
        UInt32(bigEndian: bytes.loadUnaligned(fromByteOffset: position, as: UInt32.self))
    }
}
