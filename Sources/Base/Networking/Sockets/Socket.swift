import CLibuv
import Glibc

/// The system calls on a TCP socket, which never blocks and is closed on exec. Its owner closes it.
struct Socket: Sendable {
    enum Transfer {
        case bytes(Int)
        case wouldBlock
        case failed(Int32)

        fileprivate init(_ count: Int) {
            guard count < 0 else {
                self = .bytes(count)
                return
            }
            self = errno == EAGAIN || errno == EINTR ? .wouldBlock : .failed(errno)
        }
    }

    let descriptor: Int32

    init(descriptor: Int32) { self.descriptor = descriptor }

    init(for address: NetworkAddress) throws(NetworkError) {
        let kind = SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        self.descriptor = socket(address.family, Int32(kind), 0)
        guard self.descriptor >= 0 else { throw NetworkError("Cannot open a socket", failedWith: errno) }
    }

    var localAddress: NetworkAddress? { NetworkAddress { getsockname(self.descriptor, $0, $1) } }

    /// Takes the pending error; zero if there is none.
    func takeError() -> Int32 { self.option(SO_ERROR, level: SOL_SOCKET) }

    func option(_ name: Int32, level: Int32) -> Int32 {
        var value: Int32 = 0
        var size = socklen_t(MemoryLayout<Int32>.size)
        getsockopt(self.descriptor, level, name, &value, &size)
        return value
    }

    func enable(_ name: Int32, level: Int32) {
        var on: Int32 = 1
        setsockopt(self.descriptor, level, name, &on, socklen_t(MemoryLayout<Int32>.size))
    }

    /// The next connection, or why there is none.
    func accept() -> Result<(socket: Socket, peer: NetworkAddress), NetworkError> {
        var accepted: Int32 = -1
        var code: Int32 = 0
        let peer = NetworkAddress { address, size in
            accepted = clibuv_accept(self.descriptor, address, size)
            code = errno
            return accepted
        }
        guard let peer else { return .failure(NetworkError("Cannot accept a connection", code: code)) }
        return .success((Socket(descriptor: accepted), peer))
    }

    func receive(into space: UnsafeMutableRawBufferPointer) -> Transfer {
        Transfer(recv(self.descriptor, space.baseAddress, space.count, 0))
    }

    func send(_ bytes: ArraySlice<UInt8>) -> Transfer {
        bytes.withUnsafeBytes { Transfer(Glibc.send(self.descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))) }
    }

    func endOutput() { shutdown(self.descriptor, Int32(SHUT_WR)) }

    func close() { Glibc.close(self.descriptor) }
}
