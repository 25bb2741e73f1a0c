/// The checksum of a database page, stored in its last eight bytes (SQLite's "reserved space").
///
/// It includes the page number, so a misplaced page is detected too. Four 64-bit lanes let it run at memory speed. Each
/// step of a lane is invertible for a known word, as is the final mix for a known lane, so a change to a single word is
/// always detected; other changes go unnoticed with a probability of 2⁻⁶⁴. It detects accidents, not forgery.
enum PageChecksum {
    /// Bytes that SQLite must leave at the end of each page.
    static let byteCount = 8

    /// Whether this is a valid page size: a power of two from 512 to 65,536.
    @inline(__always)
    static func isPageSize(_ count: Int) -> Bool { count >= 512 && count <= 65_536 && count & (count &- 1) == 0 }

    /// - Parameters:
    ///   - page: aligned to eight bytes, of a valid size; its last eight bytes do not count.
    ///   - number: from 1 on.
    static func sum(of page: UnsafeRawPointer, count: Int, number: UInt64) -> UInt64 {
        var first: UInt64 = 0x243F_6A88_85A3_08D3 &+ number
        var second: UInt64 = 0x1319_8A2E_0370_7344
        var third: UInt64 = 0xA409_3822_299F_31D0
        var fourth: UInt64 = 0x082E_FA98_EC4E_6C89
        var word = page.assumingMemoryBound(to: UInt64.self)
        let end = word + (count / 8 &- 4)
        while word < end {
            first = Self.step(first, word[0])
            second = Self.step(second, word[1])
            third = Self.step(third, word[2])
            fourth = Self.step(fourth, word[3])
            word += 4
        }
        first = Self.step(first, word[0])
        second = Self.step(second, word[1])
        third = Self.step(third, word[2])
        var mixed = Self.mix(first ^ number)
        mixed = Self.mix(mixed ^ second)
        mixed = Self.mix(mixed ^ third)
        return Self.mix(mixed ^ fourth)
    }

    @inline(__always)
    private static func step(_ lane: UInt64, _ word: UInt64) -> UInt64 {
        let product = (lane ^ word.littleEndian) &* 0x9E37_79B9_7F4A_7C15
        return product &<< 29 | product &>> 35
    }

    /// The finalizer of MurmurHash3 (A. Appleby, public domain) with the constants of D. Stafford's "Mix13".
    @inline(__always)
    private static func mix(_ word: UInt64) -> UInt64 {
        var word = word
        word = (word ^ (word &>> 30)) &* 0xBF58_476D_1CE4_E5B9
        word = (word ^ (word &>> 27)) &* 0x94D0_49BB_1331_11EB
        return word ^ (word &>> 31)
    }

    /// The checksum stored in a page.
    @inline(__always)
    static func stored(in page: UnsafeRawPointer, count: Int) -> UInt64 {
        UInt64(littleEndian: page.load(fromByteOffset: count &- Self.byteCount, as: UInt64.self))
    }

    /// Writes the checksum into the page.
    @inline(__always)
    static func store(in page: UnsafeMutableRawPointer, count: Int, number: UInt64) {
        let sum = Self.sum(of: UnsafeRawPointer(page), count: count, number: number)
        page.storeBytes(of: sum.littleEndian, toByteOffset: count &- Self.byteCount, as: UInt64.self)
    }

    @inline(__always)
    static func isSound(_ page: UnsafeRawPointer, count: Int, number: UInt64) -> Bool {
        Self.sum(of: page, count: count, number: number) == Self.stored(in: page, count: count)
    }
}
