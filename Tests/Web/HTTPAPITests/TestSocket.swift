import Dispatch
import Glibc

/// A plain socket that shares no code with the server. It reads only when asked, so a test can be a slow client.
final class TestSocket: Sendable {
    struct Failure: Error {
        let code: Int32
    }

    private let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    private let queue = DispatchQueue(label: "test socket")

    init(port: Int) async throws {
        var patience = timeval(tv_sec: 60, tv_usec: 0)
        var one: Int32 = 1
        setsockopt(self.descriptor, SOL_SOCKET, SO_RCVTIMEO, &patience, socklen_t(MemoryLayout<timeval>.size))
        setsockopt(self.descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &one, 4)
        _ = try await self.perform {
            var address = sockaddr_in()
            address.sin_family = sa_family_t(AF_INET)
            address.sin_port = UInt16(port).bigEndian
            address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
            return withUnsafeBytes(of: address) {
                Int(connect(self.descriptor, $0.bindMemory(to: sockaddr.self).baseAddress, socklen_t($0.count)))
            }
        }
    }

    deinit { Glibc.close(self.descriptor) }

    func send(_ bytes: [UInt8]) async throws {
        _ = try await self.perform { Glibc.send(self.descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL)) }
    }

    /// - Returns: nil when the server has closed the connection.
    func receive() async throws -> [UInt8]? {
        let count = try await self.perform {
            withUnsafeTemporaryAllocation(byteCount: 1 << 16, alignment: 1) {
                recv(self.descriptor, $0.baseAddress, $0.count, Int32(MSG_PEEK))
            }
        }
        guard count > 0 else { return nil }
        return [UInt8](unsafeUninitializedCapacity: count) { $1 = recv(self.descriptor, $0.baseAddress, count, 0) }
    }

    func endOutput() { shutdown(self.descriptor, Int32(SHUT_WR)) }

    /// The descriptor stays valid, but its connection is closed.
    func close() {
        let spare = open("/dev/null", O_RDONLY | O_CLOEXEC)
        dup2(spare, self.descriptor)
        _ = fcntl(self.descriptor, F_SETFD, FD_CLOEXEC)
        Glibc.close(spare)
    }

    private func perform(_ call: @escaping @Sendable () -> Int) async throws -> Int {
        try await withCheckedThrowingContinuation { done in
            self.queue.async {
                var result = call()
                while result < 0, errno == EINTR { result = call() }
                done.resume(with: result < 0 ? .failure(Failure(code: errno)) : .success(result))
            }
        }
    }
}
