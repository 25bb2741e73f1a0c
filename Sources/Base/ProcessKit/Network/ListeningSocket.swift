import Glibc

package enum ListeningSocket {
    /// Binds, and listens if `backlog` is above 0. The caller closes the descriptor.
    /// - Parameters:
    ///   - host: an IPv4 address as a number.
    ///   - port: 0 for any.
    package static func open(host: UInt32, port: UInt16, backlog: Int32) throws -> (descriptor: Int32, port: UInt16) {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw SystemFailure.system("make a socket") }
        // Like a server, allow binding a port that only closed connections still occupy.
        var on: Int32 = 1
        setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, socklen_t(MemoryLayout<Int32>.size))
        var address = SocketAddress.make(host: host, port: port)
        let size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isBound = SocketAddress.with(&address) { bind(descriptor, $0, size) == 0 }
        guard isBound, backlog == 0 || listen(descriptor, backlog) == 0 else {
            let number = errno
            close(descriptor)
            throw SystemFailure.system("listen on port \(port)", number)
        }
        var length = size
        _ = SocketAddress.with(&address) { getsockname(descriptor, $0, &length) }
        return (descriptor, UInt16(bigEndian: address.sin_port))
    }
}
