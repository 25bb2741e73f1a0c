import Glibc

/// The pipe whose closing tells a drill's child processes that it has exited, even if it was killed.
enum StandardInput {
    /// Blocks until standard input ends.
    static func waitForEnd() {
        var buffer = [UInt8](repeating: 0, count: 256)
        while true {
            let count = read(0, &buffer, buffer.count)
            if count == 0 || count < 0 && errno != EINTR { return }
        }
    }
}
