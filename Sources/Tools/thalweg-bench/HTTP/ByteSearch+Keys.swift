import ProcessKit

extension ByteSearch {
    static func instanceKey(in bytes: UnsafeRawBufferPointer) -> Int64? {
        var key: Int64?
        Self.integers(after: "\"processInstanceKey\":\"", in: bytes) { key = $0 }
        return key
    }

    /// Calls `visit` with every integer that follows `pattern`, for example each key after `"jobKey":"`. A quote inside
    /// of a JSON string is escaped, so a pattern that begins and ends with one matches only members.
    static func integers(after pattern: StaticString, in bytes: UnsafeRawBufferPointer, _ visit: (Int64) -> Void) {
        var position = 0
        while let hit = Self.first(pattern, in: bytes, from: position) {
            position = hit + pattern.utf8CodeUnitCount
            var value: Int64 = 0
            var digits = 0
            while position < bytes.count, digits < 18 || digits == 18 && value < 900_000_000_000_000_000 {
                let digit = bytes[position] &- UInt8(ascii: "0")
                guard digit < 10 else { break }
                value = value * 10 + Int64(digit)
                digits += 1
                position += 1
            }
            if digits > 0 { visit(value) }
        }
    }
}
