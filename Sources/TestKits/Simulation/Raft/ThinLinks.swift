import Basics
import RaftCore

/// Links with a bandwidth, queues and a largest packet. As in the transport, each direction has one connection for
/// entries and one for everything else. Times are in milliseconds.
struct ThinLinks {
    private struct Connection: Hashable {
        var from: NodeID
        var to: NodeID
        var isForEntries: Bool
    }

    /// After this long, the transport replaces a connection that carries nothing.
    static let idleTime = 1_000
    private static let headerBytes = 20

    let bytesPerMillisecond: Int
    let latency: Int
    /// A planted mistake: heartbeats wait behind entries.
    var hasOneQueue = false
    /// The nodes whose larger messages vanish, and block all that follows on their connection.
    var largestPacket: [NodeID: Int] = [:]
    /// The longest time that a message has waited behind others.
    var longestWait = 0
    /// When the last queued byte leaves, counted in bytes since the start.
    private var queueEnds: [Connection: Int] = [:]
    private var stalledUntil: [Connection: Int] = [:]

    init(bytesPerMillisecond: Int, latency: Int) {
        self.bytesPerMillisecond = bytesPerMillisecond
        self.latency = latency
    }

    /// When a message that is sent now arrives; nil if it is lost.
    mutating func arrival(of message: RaftMessage, now: Int) -> Int? {
        let connection = self.connection(for: message, now: now)
        guard now >= self.stalledUntil[connection] ?? 0 else { return nil }
        var bytes = Self.headerBytes
        if case .appendRequest(let request) = message.body { bytes += request.entries.reduce(0) { $0 + $1.byteCount } }
        guard bytes <= self.largestPacket[message.from] ?? .max else {
            self.stalledUntil[connection] = now + Self.idleTime
            return nil
        }
        let start = max(now * self.bytesPerMillisecond, self.queueEnds[connection] ?? 0)
        self.queueEnds[connection] = start + bytes
        self.longestWait = max(self.longestWait, start / self.bytesPerMillisecond - now)
        return (start + bytes) / self.bytesPerMillisecond + self.latency
    }

    /// For a while after their connection was replaced, entries take the other one.
    private func connection(for message: RaftMessage, now: Int) -> Connection {
        var connection = Connection(from: message.from, to: message.to, isForEntries: true)
        let isReplaced = self.stalledUntil[connection].map { ($0..<$0 + Self.idleTime).contains(now) } ?? false
        connection.isForEntries = message.travelsWithEntries && !self.hasOneQueue && !isReplaced
        return connection
    }
}
