import Glibc

/// The loops around system calls on files and folders. They throw the bare number, so that each caller can word its
/// own error, or accept one such as `ENOENT`. Foundation's calls hide that number, and read without a limit.
package enum FileCalls {
    package struct Failure: Error, Hashable, Sendable, CustomStringConvertible {
        /// The value of `errno`.
        package let number: Int32

        package var description: String { String(cString: strerror(self.number)) }
    }

    /// The names in a folder, in no order and without `.` and `..`, and the failure that cut the list short, if any.
    ///
    /// - Throws: if the folder cannot be opened.
    package static func list(_ folder: String) throws(Failure) -> (names: [String], failure: Failure?) {
        guard let stream = opendir(folder) else { throw Failure(number: errno) }
        defer { closedir(stream) }
        var names: [String] = []
        while true {
            errno = 0
            guard let entry = readdir(stream) else { return (names, errno == 0 ? nil : Failure(number: errno)) }
            let name = withUnsafePointer(to: &entry.pointee.d_name) {
                $0.withMemoryRebound(to: CChar.self, capacity: Int(NAME_MAX) + 1) { String(cString: $0) }
            }
            if name != ".", name != ".." { names.append(name) }
        }
    }

    /// Reads to the end, or until there are more than `limit` bytes.
    package static func read(_ descriptor: Int32, stoppingAbove limit: Int) throws(Failure) -> [UInt8] {
        let chunk = UnsafeMutableRawBufferPointer.allocate(byteCount: 64 << 10, alignment: 16)
        defer { chunk.deallocate() }
        var bytes: [UInt8] = []
        while bytes.count <= limit {
            let count = try Self.retrying { Glibc.read(descriptor, chunk.baseAddress, chunk.count) }
            if count == 0 { break }
            bytes.append(contentsOf: UnsafeRawBufferPointer(rebasing: chunk[..<count]))
        }
        return bytes
    }

    /// - Returns: the number of bytes read, which is less than the buffer's size only at the end of the file.
    package static func fill(_ buffer: UnsafeMutableRawBufferPointer, from descriptor: Int32) throws(Failure) -> Int {
        var done = 0
        while let start = buffer.baseAddress, done < buffer.count {
            let count = try Self.retrying { Glibc.read(descriptor, start + done, buffer.count - done) }
            if count == 0 { break }
            done += count
        }
        return done
    }

    /// Writes all bytes, at the file's position.
    package static func write(_ bytes: UnsafeRawBufferPointer, to descriptor: Int32) throws(Failure) {
        var done = 0
        while let start = bytes.baseAddress, done < bytes.count {
            let count = try Self.retrying { Glibc.write(descriptor, start + done, bytes.count - done) }
            guard count > 0 else { throw Failure(number: EIO) }
            done += count
        }
    }

    package static func write(_ bytes: [UInt8], to descriptor: Int32) throws(Failure) {
        try bytes.withUnsafeBufferPointer { (buffer) throws(Failure) in
            try Self.write(UnsafeRawBufferPointer(buffer), to: descriptor)
        }
    }

    /// Calls again if a signal interrupted the call.
    private static func retrying(_ call: () -> Int) throws(Failure) -> Int {
        while true {
            let count = call()
            if count >= 0 { return count }
            guard errno == EINTR else { throw Failure(number: errno) }
        }
    }
}
