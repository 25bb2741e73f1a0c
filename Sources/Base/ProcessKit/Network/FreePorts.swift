import Glibc

/// Finds free loopback ports. They are reserved until ``close()``. No process hands a random port out again while this
/// one runs, so a server that starts late, or restarts, finds its port free.
package struct FreePorts: ~Copyable {
    /// The range for random ports. It is below Linux's ephemeral range (from 32768), where an outgoing connection could
    /// take a port before its server does.
    package static let any = 15_000..<30_000

    private var held: [Int32] = []

    package init() {}

    deinit { for descriptor in self.held { Glibc.close(descriptor) } }

    /// `wanted` if it is free, else the next free port above it; 0 picks a random one. Nil if there is none.
    package mutating func next(from wanted: Int = 0, attempts: Int = 1_000) -> UInt16? {
        for attempt in 0..<max(1, attempts) {
            let number = wanted == 0 ? Int.random(in: Self.any) : wanted + attempt
            if wanted == 0, !Self.claim(number) { continue }
            // With `SO_REUSEADDR`, only a listening socket reserves a port.
            guard let port = UInt16(exactly: number),
                let socket = try? ListeningSocket.open(host: SocketAddress.loopback, port: port, backlog: 1)
            else { continue }
            self.held.append(socket.descriptor)
            return port
        }
        return nil
    }

    /// Binds an abstract socket with the port's name, which Linux releases when this process ends.
    ///
    /// - Returns: whether the port was still unclaimed.
    static func claim(_ number: Int) -> Bool {
        let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return false }
        let name = Array("\0thalweg-port-\(number)".utf8)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
        let size = socklen_t(MemoryLayout<sa_family_t>.size + name.count)
        let result = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(descriptor, $0, size) }
        }
        if result != 0 { Glibc.close(descriptor) }
        return result == 0
    }

    /// Releases the ports so that servers can listen on them.
    package mutating func close() {
        for descriptor in self.held { Glibc.close(descriptor) }
        self.held = []
    }

    /// Distinct ports that are currently free.
    package static func find(_ count: Int) throws -> [UInt16] {
        var ports = FreePorts()
        var found: [UInt16] = []
        for _ in 0..<count { if let port = ports.next() { found.append(port) } }
        guard found.count == count else {
            throw SystemFailure("Only \(found.count) of \(count) free ports were found")
        }
        return found
    }
}
