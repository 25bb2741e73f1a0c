import Glibc
import Synchronization

/// Finds free loopback ports. They are reserved until ``close()``, and this process does not hand them out again, so a
/// restarted server finds its port free.
package struct FreePorts: ~Copyable {
    /// The range for random ports. It is below Linux's ephemeral range (from 32768), where an outgoing connection could
    /// take a port before its server does.
    package static let any = 15_000..<30_000

    private static let given = Mutex<Set<Int>>([])

    private var held: [Int32] = []

    package init() {}

    deinit { for descriptor in self.held { Glibc.close(descriptor) } }

    /// `wanted` if it is free, else the next free port above it; 0 picks a random one. Nil if there is none.
    package mutating func next(from wanted: Int = 0, attempts: Int = 1_000) -> UInt16? {
        for attempt in 0..<max(1, attempts) {
            let number = wanted == 0 ? Int.random(in: Self.any) : wanted + attempt
            if wanted == 0, !Self.take(number) { continue }
            // With `SO_REUSEADDR`, only a listening socket reserves a port.
            guard let port = UInt16(exactly: number),
                let socket = try? ListeningSocket.open(host: SocketAddress.loopback, port: port, backlog: 1)
            else { continue }
            self.held.append(socket.descriptor)
            return port
        }
        return nil
    }

    /// Records a port as handed out. The record is cleared once it holds half the range.
    ///
    /// - Returns: whether the port was not handed out before.
    private static func take(_ number: Int) -> Bool {
        self.given.withLock { given in
            if given.count > self.any.count / 2 { given = [] }
            return given.insert(number).inserted
        }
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
