import Glibc
import JSON
import Synchronization
import Testing

@testable import ProcessKit

/// What a server was asked.
private final class Heard: Sendable {
    let text = Mutex("")
}

@Suite struct NetworkTests {
    @Test func `free ports are free, distinct, and below those of outgoing connections`() throws {
        let ports = try FreePorts.find(50)

        #expect(Set(ports).count == 50)
        #expect(ports.allSatisfy { FreePorts.any.contains(Int($0)) })
    }

    @Test func `a port that was given out stays claimed while nothing listens on it`() throws {
        let port = try FreePorts.find(1)[0]

        #expect(!FreePorts.claim(Int(port)))
    }

    @Test func `a port that was given out is not given out again`() throws {
        let first = try FreePorts.find(200)

        let second = try FreePorts.find(200)

        #expect(Set(first).isDisjoint(with: second))
    }

    @Test func `a wanted port that is taken becomes the next free one`() throws {
        var ports = FreePorts()
        let first = ports.next()
        let taken = try #require(first)

        let next = ports.next(from: Int(taken))

        #expect(next.map { $0 > taken } == true)
        ports.close()
    }

    /// Answers a request with these bytes, one by one, and returns what it was asked.
    private func exchange(_ answer: String, _ request: HTTPRequest) async throws -> (HTTPReply, String) {
        let (listener, port) = try ListeningSocket.open(host: SocketAddress.loopback, port: 0, backlog: 1)
        defer { close(listener) }
        // A thread that is there at once: tasks wait for their turn.
        let server = ThreadGroup()
        let heard = Heard()
        server.start("server") {
            let descriptor = accept(listener, nil, nil)
            defer { close(descriptor) }
            var received: [UInt8] = []
            var buffer = [UInt8](repeating: 0, count: 4_096)
            // The requests of these tests end with a brace.
            while !received.contains(UInt8(ascii: "}")) {
                let count = read(descriptor, &buffer, buffer.count)
                guard count > 0 else { break }
                received += buffer[..<count]
            }
            heard.text.withLock { $0 = String(decoding: received, as: UTF8.self) }
            for byte in answer.utf8 { try? Files.append([byte], to: descriptor, path: "connection") }
        }
        let reply = try await onOwnThread {
            defer { server.join(seconds: 60) }
            return try HTTPConnection.send(request, to: HTTPAddress(port: port), timeoutSeconds: 30)
        }
        return (reply, heard.text.withLock { $0 })
    }

    @Test func `a request has its length and its key, an answer its fields and its body`() async throws {
        let answer = "HTTP/1.1 409 Conflict\r\nThalweg-State: Degraded\r\nContent-Length: 7\r\n\r\n{\"a\":1}"

        let (reply, asked) = try await self.exchange(answer, .post("/v2/x", "{}", idempotencyKey: "k"))

        #expect(reply.status == 409 && !reply.isSuccess)
        #expect(reply.header("thalweg-STATE") == "Degraded")
        #expect(reply.json.integer("a") == 1)
        #expect(asked.hasPrefix("POST /v2/x HTTP/1.1\r\n"))
        #expect(asked.contains("\r\nContent-Length: 2\r\n") && asked.contains("\r\nIdempotency-Key: k\r\n"))
    }

    @Test func `an answer in chunks behind a provisional one is put together`() async throws {
        let answer =
            "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
            + "3;x=y\r\n{\"a\r\n5\r\n\":\"b\"\r\n1\r\n}\r\n0\r\n\r\n"

        let (reply, _) = try await self.exchange(answer, .post("/v2/x", "{}"))

        #expect(reply.status == 200)
        #expect(reply.json.text("a") == "b")
    }

    @Test func `nobody who listens and nobody who answers are told apart`() async throws {
        let port = try FreePorts.find(1)[0]

        await #expect {
            _ = try await onOwnThread { try HTTPConnection.send(.get("/"), to: HTTPAddress(port: port)) }
        } throws: { error in
            if case .notConnected = error as? HTTPFailure { true } else { false }
        }
        await #expect {
            _ = try await self.exchange("HTTP/1.1 200", .post("/", "{}"))
        } throws: { error in
            if case .noAnswer = error as? HTTPFailure { true } else { false }
        }
    }

    @Test func `the port is in the server's first line`() {
        let line = "thalweg 0.1.0 is listening on http://127.0.0.1:4711 (data in /tmp/x)\n"

        #expect(ClusterLauncher.port(in: line) == 4711)
        #expect(ClusterLauncher.port(in: "nothing here") == nil)
    }
}
