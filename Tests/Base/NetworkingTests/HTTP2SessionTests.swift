import Basics
import HTTPFraming
import Testing

@Suite final class HTTP2SessionTests {
    private let client = RawClient()
    private let ping = Frame(kind: .ping, payload: Frame.word(0) + Frame.word(0))

    deinit { self.client.session.close() }

    @Test func `a request names its host in either way, and a token may end in a blank`() {
        self.client.send([.request(1), .request(3, [("host", "c"), ("authorization", "Bearer d ")])])

        #expect(self.client.heads.map { "\($0.method) \($0.target)" } == ["POST /b", "POST /b"])
        #expect(self.client.heads.map { $0.headers["Host"] } == [["a"], ["c"]])
        #expect(self.client.heads.last?.headers["Authorization"] == ["Bearer d "])
    }

    @Test func `a field with a forbidden character refuses its request, and is not just dropped`() {
        let sent = self.client.send([.request(1, [(":authority", "a"), ("if-match", "a\r\nb")])])

        #expect(sent.map(\.kind) == [.reset] && self.client.heads.isEmpty)
    }

    @Test func `headers that unpack beyond the limit reset their stream alone`() {
        var bomb = Frame.request(1)
        // A field that enters the table, and 500 references to it.
        bomb.payload += [0x40] + Frame.literal("x") + Frame.literal(String(repeating: "a", count: 2_000))
        bomb.payload += repeatElement(0x80 | 62, count: 500)

        let sent = self.client.send([bomb, .request(3)])

        #expect(sent.map(\.kind) == [.reset] && sent.first?.stream == 1 && self.client.heads.count == 1)
    }

    @Test func `resets of finished calls are not counted`() {
        self.client.answers = true

        #expect(self.client.flood(5_000) { [[.request($0)], [.reset($0, code: 0)]] } == nil)
        #expect(self.client.closedCount == 5_000)
    }

    @Test func `rapid resets end the connection, with a reason`() {
        #expect(self.client.flood(400) { [[.request($0), .reset($0, code: 8)]] } == "too many cancelled streams")
        #expect(self.client.heads.count == 201 && self.client.session.isFinished)
    }

    @Test func `resets that are spread over time are allowed`() {
        let reason = self.client.flood(2_000) {
            self.client.now += .milliseconds(200)
            return [[.request($0), .reset($0, code: 8)]]
        }

        #expect(reason == nil)
    }

    @Test func `provoked resets end the connection`() {
        let reason = self.client.flood(400) {
            [[.request($0), Frame(kind: .windowUpdate, stream: $0, payload: Frame.word(0x7FFF_FFFF))]]
        }

        #expect(reason == "too many invalid streams" && self.client.heads.count == 201)
    }

    @Test(arguments: [true, false]) func `floods of pings and settings end the connection`(_ isPing: Bool) {
        let frame = isPing ? self.ping : Frame(kind: .settings)

        #expect(self.client.flood(150) { _ in [[frame]] } == nil)
        #expect(self.client.flood(150) { _ in [[frame]] } == "too many PING or SETTINGS frames")
    }

    @Test func `empty frames end the connection only when many follow each other`() {
        let empty = Frame(kind: .data, stream: 1)
        self.client.send([.request(1, isComplete: false)])

        #expect(self.client.flood(100) { _ in [[empty, Frame(kind: .data, stream: 1, payload: [1])]] } == nil)
        #expect(self.client.flood(20) { _ in [[empty]] } == "too many empty DATA frames")
    }

    @Test func `endless continuations end the connection`() {
        var head = Frame.request(1)
        head.flags = Frame.endStream
        self.client.send([head])

        #expect(self.client.flood(50) { _ in [[Frame(kind: .continuation, stream: 1)]] } != nil)
    }

    @Test func `a stream that is not read gives its client no more room`() throws {
        let piece = Frame(kind: .data, stream: 1, payload: Array(repeating: 0, count: 16_000))
        self.client.send([.request(1, isComplete: false)])
        let stream = try #require(self.client.streams.first)
        stream.isReading = false

        let whilePaused = self.client.send([piece, piece, piece, piece])
        stream.isReading = true

        #expect(whilePaused.isEmpty && self.client.receivedCount == 64_000)
        #expect(self.client.send([]) == [Frame(kind: .windowUpdate, stream: 1, payload: Frame.word(64_000))])
    }

    @Test func `a write completes when the client's window has let it through, and trailers follow it`() throws {
        var results: [Bool] = []
        self.client.send([.request(1)])
        let stream = try #require(self.client.streams.first)
        stream.respond(status: 200, headers: HeaderList())
        stream.write(Array(repeating: 1, count: 200_000)) { results.append($0) }
        stream.end(trailers: ["Done": "yes"])

        let first = self.client.send([])
        #expect(first.dropFirst().flatMap(\.payload).count == 65_535 && results.isEmpty && !stream.isWritable)
        let rest = self.client.send(
            [0, 1].map { Frame(kind: .windowUpdate, stream: $0, payload: Frame.word(1 << 20)) }
        )

        #expect(rest.dropLast().flatMap(\.payload).count == 200_000 - 65_535 && results == [true])
        #expect(rest.last?.kind == .headers && rest.last?.flags == Frame.endHeaders | Frame.endStream)
        #expect(self.client.closedCount == 1)
    }

    @Test func `a write fails when its stream is reset`() throws {
        var results: [Bool] = []
        self.client.send([.request(1)])
        let stream = try #require(self.client.streams.first)
        stream.respond(status: 200, headers: HeaderList())
        stream.write(Array(repeating: 1, count: 200_000)) { results.append($0) }

        self.client.send([.reset(1, code: 8)])
        stream.write([1]) { results.append($0) }

        #expect(results == [false, false] && self.client.closedCount == 1)
    }

    @Test func `a stream that the server resets closes although its client does not read`() {
        self.client.send([.request(1)])

        self.client.streams.first?.reset()

        #expect(self.client.session.output(upTo: 0).isEmpty && self.client.closedCount == 1)
        #expect(self.client.send([]) == [.reset(1, code: 8)] && self.client.closedCount == 1)
    }

    @Test func `a request that overtakes GOAWAY is not opened`() {
        self.client.send([.request(1)])
        self.client.session.goAway()

        let sent = self.client.send([.request(3)])

        #expect(sent == [Frame(kind: .goAway, payload: Frame.word(1) + Frame.word(0))])
        #expect(self.client.streams.count == 1)
    }

    @Test func `after GOAWAY the open streams finish, and then the connection`() throws {
        self.client.send([.request(1)])
        self.client.session.goAway()
        #expect(self.client.send([]) == [Frame(kind: .goAway, payload: Frame.word(1) + Frame.word(0))])
        self.client.send([.request(3)])
        #expect(!self.client.session.isFinished && self.client.streams.count == 1)

        self.client.streams.first?.respond(status: 204, headers: HeaderList(), isComplete: true)

        #expect(self.client.send([]).map(\.kind) == [.headers] && self.client.session.isFinished)
    }
}
