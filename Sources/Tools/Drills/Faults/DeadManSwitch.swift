import Glibc
import ProcessKit
import Synchronization

/// An external service that the cluster pings every second, and that raises an alarm when the pings stop.
final class DeadManSwitch: Sendable {
    /// Three pings, in nanoseconds.
    private static let patience: Int64 = 3_000_000_000

    private let socket: (descriptor: Int32, port: UInt16)
    /// By the monotonic clock; 0 before the first.
    private let lastPing = Atomic<Int64>(0)
    private let isOver = Latch()
    private let threads = ThreadGroup()

    /// Listens at once.
    init() throws {
        self.socket = try ListeningSocket.open(host: SocketAddress.loopback, port: 0, backlog: 8)
        self.threads.start("dead man's switch") { self.serve() }
    }

    /// The file for `serve --alarms`.
    var settings: String {
        """
        {"allowedNetworks": ["127.0.0.0/8"], "channels": [
          {"name": "drill", "type": "dead-man", "url": "http://127.0.0.1:\(self.socket.port)/", "repeatSeconds": 1}]}
        """
    }

    private var isPinged: Bool { MonotonicClock.nanoseconds() - self.lastPing.load(ordering: .relaxed) < Self.patience }

    func awaitPing(seconds: Double) -> Bool { waitFor(seconds: seconds) { self.isPinged ? true : nil } ?? false }
    func awaitSilence(seconds: Double) -> Bool { waitFor(seconds: seconds) { self.isPinged ? nil : true } ?? false }

    func stop() {
        self.isOver.set()
        self.threads.join(seconds: 5)
        close(self.socket.descriptor)
    }

    private func serve() {
        let answer = "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n"
        var request = [UInt8](repeating: 0, count: 4_096)
        while !self.isOver.value {
            guard Self.isReadable(self.socket.descriptor, milliseconds: 100) else { continue }
            let connection = accept(self.socket.descriptor, nil, nil)
            guard connection >= 0 else { continue }
            defer { close(connection) }
            guard Self.isReadable(connection, milliseconds: 2_000), read(connection, &request, 4_096) > 0 else {
                continue
            }
            self.lastPing.store(MonotonicClock.nanoseconds(), ordering: .relaxed)
            _ = send(connection, answer, answer.utf8.count, Int32(MSG_NOSIGNAL))
        }
    }

    private static func isReadable(_ descriptor: Int32, milliseconds: Int32) -> Bool {
        var watched = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return poll(&watched, 1, milliseconds) > 0
    }
}
