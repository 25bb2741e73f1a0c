import Glibc

/// Finds short patterns in responses without parsing them, because a load generator shares its cores with the server.
package enum ByteSearch {
    /// The position of the first occurrence of `pattern` at or after `start`, or nil.
    package static func first(_ pattern: StaticString, in bytes: UnsafeRawBufferPointer, from start: Int = 0) -> Int? {
        let length = pattern.utf8CodeUnitCount
        guard let base = bytes.baseAddress, length > 0 else { return nil }
        var position = start
        while position + length <= bytes.count {
            let range = bytes.count - length - position + 1
            guard let hit = memchr(base + position, Int32(pattern.utf8Start[0]), range) else { return nil }
            position = UnsafeRawPointer(hit) - base
            if memcmp(base + position, pattern.utf8Start, length) == 0 { return position }
            position += 1
        }
        return nil
    }
}
