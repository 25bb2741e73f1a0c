import Basics

/// The unacknowledged append requests to one follower, oldest first.
///
/// The ring buffer grows on demand, so a large limit costs nothing.
struct InflightWindow: Sendable {
    private struct Request {
        var lastIndex: LogIndex
        var bytes: Int
        var sentAt = 0
    }

    private var ring: [Request] = []
    private var start = 0
    private(set) var count = 0
    private(set) var bytes = 0
    let maxCount: Int
    let maxBytes: Int
    /// Nil without a pace. It outlasts `reset`, because the link stays the same.
    private var rate: AcknowledgedRate?

    init(maxCount: Int, maxBytes: Int, pace: ReplicationPace? = nil) {
        self.maxCount = maxCount
        self.maxBytes = maxBytes
        self.rate = pace.map(AcknowledgedRate.init)
    }

    var isFull: Bool { self.count >= self.maxCount || self.bytes >= min(self.maxBytes, self.rate?.byteLimit ?? .max) }

    /// The size of a request that leaves room for the next one, so that the link does not idle.
    var requestBytes: Int { self.rate.map { max(1, $0.byteLimit / 2) } ?? .max }

    /// Whether what is in flight takes longer than the pace's time, as expected from its size or as seen.
    var isCongested: Bool {
        guard let rate, self.count > 0 else { return false }
        return self.isFull || rate.now - self.ring[self.start].sentAt > rate.pace.ticks
    }

    mutating func tick() { self.rate?.tick() }

    /// Records a request whose last entry is `lastIndex`, which must increase.
    mutating func add(lastIndex: LogIndex, bytes: Int) {
        precondition(!self.isFull, "entries are sent without room for them")
        if self.count == self.ring.count { self.grow() }
        let request = Request(lastIndex: lastIndex, bytes: bytes, sentAt: self.rate?.now ?? 0)
        self.ring[(self.start + self.count) % self.ring.count] = request
        self.count += 1
        self.bytes += bytes
    }

    /// Frees all requests up to the acknowledged index.
    mutating func free(through index: LogIndex) {
        while self.count > 0, self.ring[self.start].lastIndex <= index {
            let request = self.ring[self.start]
            self.bytes -= request.bytes
            self.rate?.note(bytes: request.bytes, sentAt: request.sentAt)
            self.start = (self.start + 1) % self.ring.count
            self.count -= 1
        }
    }

    mutating func reset() {
        self.start = 0
        self.count = 0
        self.bytes = 0
    }

    private mutating func grow() {
        var larger: [Request] = []
        larger.reserveCapacity(max(8, self.count * 2))
        for position in 0..<self.count { larger.append(self.ring[(self.start + position) % self.ring.count]) }
        let filler = Request(lastIndex: .zero, bytes: 0)
        larger.append(contentsOf: repeatElement(filler, count: max(8, self.count * 2) - self.count))
        self.ring = larger
        self.start = 0
    }
}
