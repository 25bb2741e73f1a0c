import Glibc
import ProcessKit

/// Ports that no other test chooses, also while their server is down. The range and the names of the claims are those
/// of `free_port` in `Tests/Upgrades/servers.py`; drills and local clusters choose above it.
enum ReservedPort {
    static func next() throws -> UInt16 {
        for _ in 0..<1_000 {
            let port = UInt16.random(in: 10_000..<15_000)
            guard Self.claim(port),
                let probe = try? ListeningSocket.open(host: SocketAddress.loopback, port: port, backlog: 0)
            else { continue }
            close(probe.descriptor)
            return port
        }
        throw Failure("Expected a free port between 10000 and 15000")
    }

    /// Binds an abstract socket with the port's name, until this process ends.
    private static func claim(_ port: UInt16) -> Bool {
        let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return false }
        let name: [UInt8] = Array("\0thalweg-test-port-\(port)".utf8)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
        let size = socklen_t(MemoryLayout<sa_family_t>.size + name.count)
        let result: Int32 = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(descriptor, $0, size) }
        }
        if result != 0 { close(descriptor) }
        return result == 0
    }
}
