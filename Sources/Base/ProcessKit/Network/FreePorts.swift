import Glibc
import Synchronization

/// Ports of the loopback address that nobody uses. Those given out are held until ``close()``, and the process gives
/// out none of them again: a server that is restarted finds its port as it left it.
package struct FreePorts: ~Copyable {
    /// Where any port is taken from: below those that Linux gives to outgoing connections (from 32768 on), one of which
    /// could have the port before its server does.
    package static let any = 15_000..<30_000

    private static let given = Mutex<Set<Int>>([])

    private var held: [Int32] = []

    package init() {}

    deinit { for descriptor in self.held { Glibc.close(descriptor) } }

    /// `wanted` if it is free, else the next free one behind it; 0 is any. Nil if there is none.
    package mutating func next(from wanted: Int = 0, attempts: Int = 1_000) -> UInt16? {
        for attempt in 0..<max(1, attempts) {
            let number = wanted == 0 ? Int.random(in: Self.any) : wanted + attempt
            if wanted == 0, !Self.take(number) { continue }
            // Only listening keeps others away, since addresses are used again.
            guard let port = UInt16(exactly: number),
                let socket = try? ListeningSocket.open(host: SocketAddress.loopback, port: port, backlog: 1)
            else { continue }
            self.held.append(socket.descriptor)
            return port
        }
        return nil
    }

    /// Notes that a port is given out. When most are, all may be given out again.
    ///
    /// - Returns: whether it was not before.
    private static func take(_ number: Int) -> Bool {
        self.given.withLock { given in
            if given.count > self.any.count / 2 { given = [] }
            return given.insert(number).inserted
        }
    }

    /// Lets go of all, for those who are to listen there.
    package mutating func close() {
        for descriptor in self.held { Glibc.close(descriptor) }
        self.held = []
    }

    /// Some that differ, free at this moment.
    package static func find(_ count: Int) throws -> [UInt16] {
        var ports = FreePorts()
        var found: [UInt16] = []
        for _ in 0..<count { if let port = ports.next() { found.append(port) } }
        guard found.count == count else {
            throw SystemFailure("Expected \(count) free ports, but found \(found.count)")
        }
        return found
    }
}
