import Basics
import HTTPFraming

struct Frame: Equatable {
    enum Kind: UInt8 {
        case data, headers, priority, reset, settings, push, ping, goAway, windowUpdate, continuation
    }

    static let endStream: UInt8 = 1
    static let endHeaders: UInt8 = 4

    var kind: Kind?
    var flags: UInt8 = 0
    var stream = 0
    var payload: [UInt8] = []

    static func word(_ number: Int) -> [UInt8] { [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: number >> $0) } }

    static func number(_ bytes: some Sequence<UInt8>) -> Int { bytes.reduce(0) { $0 << 8 | Int($1) } }

    /// Fields as literals, which need no table.
    static func request(_ stream: Int, isComplete: Bool = true, _ fields: [(String, String)] = [(":authority", "a")])
        -> Frame
    {
        let all = [(":method", "POST"), (":scheme", "https"), (":path", "/b")] + fields
        var block: [UInt8] = []
        for (name, value) in all { block += [0] + Self.literal(name) + Self.literal(value) }
        return Frame(kind: .headers, flags: endHeaders | (isComplete ? endStream : 0), stream: stream, payload: block)
    }

    static func literal(_ text: String) -> [UInt8] {
        let count = text.utf8.count
        let length = count < 127 ? [count] : [127, (count - 127) & 127 | 128, (count - 127) >> 7]
        return length.map { UInt8($0) } + text.utf8
    }

    static func reset(_ stream: Int, code: Int) -> Frame { Frame(kind: .reset, stream: stream, payload: word(code)) }

    var bytes: [UInt8] {
        let head = Array(Self.word(self.payload.count).dropFirst()) + [self.kind?.rawValue ?? 0, self.flags]
        return head + Self.word(self.stream) + self.payload
    }
}

/// Exchanges frames with a session, without a socket.
final class RawClient: HTTP2SessionDelegate, HTTP2StreamDelegate {
    let session = HTTP2Session(limits: HTTP2Limits(streamCount: 100, headerBytes: 32 << 10))
    var now = Duration.zero
    /// Whether each request is answered at once.
    var answers = false
    private(set) var streams: [HTTP2Stream] = []
    private(set) var heads: [RequestHead] = []
    private(set) var receivedCount = 0
    private(set) var closedCount = 0

    init() {
        self.session.start(delegate: self)
        Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8).withUnsafeBytes { self.session.receive($0, at: .zero) }
        self.send([Frame(kind: .settings)])
        self.send([Frame(kind: .settings, flags: 1)])
    }

    /// - Returns: what the server sends.
    @discardableResult
    func send(_ frames: [Frame]) -> [Frame] {
        frames.flatMap(\.bytes).withUnsafeBytes { self.session.receive($0, at: self.now) }
        var output = self.session.output(upTo: .max)[...]
        var sent: [Frame] = []
        while !output.isEmpty {
            let head = Array(output.prefix(9))
            let payload = Array(output.dropFirst(9).prefix(Frame.number(head[..<3])))
            let kind = Frame.Kind(rawValue: head[3])
            sent.append(Frame(kind: kind, flags: head[4], stream: Frame.number(head[5...]), payload: payload))
            output = output.dropFirst(9 + payload.count)
        }
        return sent
    }

    /// Sends the frames for one stream after another.
    ///
    /// - Returns: the reason in the server's GOAWAY, if it sent one.
    func flood(_ count: Int, _ frames: (_ stream: Int) -> [[Frame]]) -> String? {
        let sent = (0..<count).flatMap { frames(2 * $0 + 1).flatMap(self.send) }
        return sent.first { $0.kind == .goAway }.map { String(decoding: $0.payload.dropFirst(8), as: UTF8.self) }
    }

    func opened(_ stream: HTTP2Stream, _ head: RequestHead) {
        stream.delegate = self
        self.streams.append(stream)
        self.heads.append(head)
        if self.answers { stream.respond(status: 204, headers: HeaderList(), isComplete: true) }
    }

    func outputIsDue() {}
    func received(_ bytes: [UInt8]) { self.receivedCount += bytes.count }
    func requestEnded() {}
    func closed() { self.closedCount += 1 }
}
