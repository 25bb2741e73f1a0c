import Basics
import Testing

@testable import OutboundHTTP

/// What is sent, and what is accepted as a response.
@Suite(.timeLimit(.minutes(5))) struct MessageTests {
    private let client = OutboundClient.testing()

    @Test func `a request has only the given target and fields, and its true length`() async throws {
        let server = try RawServer()
        defer { server.stop() }
        let url = server.url.replacing("//", with: "//me:secret@") + "/a/../b/./%2e%2E//c/?d=%7e#fragment"
        let headers: HeaderList = ["X-Empty": "", "content-length": "1", "Transfer-Encoding": "chunked", "X-A": "ü"]

        // libcurl asks before it sends more than a mebibyte.
        try await client.text(
            OutboundRequest(.PUT, url, headers: headers, body: .bytes(.init(repeating: 0, count: 2 << 20)))
        )

        let lines = [
            "PUT /a/../b/./%2e%2E//c/?d=%7e HTTP/1.1", "Host: 127.0.0.1:\(server.port)", "X-Empty:", "X-A: ü",
            "Content-Length: 2097152", "", "",
        ]
        #expect(server.requests == [lines.joined(separator: "\r\n")])
    }

    @Test func `one connection carries every method, each with its own framing`() async throws {
        let server = try RawServer { peer in
            while let body = peer.readRequest() { peer.write("HTTP/1.1 204 OK\r\nX-Body: \(body)\r\n\r\n") }
        }
        defer { server.stop() }
        let cases: [(RequestMethod, [UInt8]?, length: String?)] = [
            (.POST, [1, 0, 2], "3"), (.GET, nil, nil), (.HEAD, nil, nil), (.POST, nil, "0"), (.DELETE, [], nil),
            (.GET, [7], "1"), (.HEAD, [7], "1"),
        ]
        for (method, body, length) in cases {
            let response = try await client.send(OutboundRequest(method, server.url, body: body.map { .bytes($0) }))
            #expect(try await response.body.next() == nil)
            #expect(response.headers["X-Body"] == ["\(body ?? [])"])
            let framing = length.map { "Content-Length: \($0)\r\n" } ?? ""
            #expect(server.requests.last == "\(method) / HTTP/1.1\r\nHost: 127.0.0.1:\(server.port)\r\n\(framing)\r\n")
        }
        #expect(server.connections == 1)
    }

    @Test func `what could change a request's meaning is not sent`() async throws {
        let server = try RawServer()
        defer { server.stop() }
        let fields = [("A", "b\r\nC: d"), ("A", "b\nc"), ("A", "b\0c"), ("A: b\r\nC", "d"), ("", "a")]
        let requests =
            fields.map { OutboundRequest(.GET, server.url, headers: HeaderList([$0])) } + [
                OutboundRequest(RequestMethod(rawValue: "GET /other"), server.url),
                OutboundRequest(.GET, "file://" + #filePath), OutboundRequest(.GET, "ftp://127.0.0.1:\(server.port)/"),
            ]
        for request in requests { #expect(await client.failure(request)?.isUnsent == true) }
        #expect(server.connections == 0)
    }

    @Test func `the head is that of the final response, without trailers`() async throws {
        let server = try RawServer(
            answering:
                "HTTP/1.1 103 Early\r\nX-Early: 1\r\n\r\nHTTP/1.1 201 Made\r\nX-A:  1 \r\nx-a: 2\r\n\t3\r\nX-B:\r\n"
                + "Transfer-Encoding: chunked\r\n\r\n2;a=1\r\nab\r\n1\r\nc\r\n0\r\nX-Trailer: 1\r\n\r\n"
        )
        defer { server.stop() }

        let response = try await client.send(OutboundRequest(.GET, server.url))

        #expect(try await response.body.collect(upTo: 3) == Array("abc".utf8))
        #expect(response.status == 201)
        #expect(response.headers.map { "\($0)=\($1)" } == ["X-A=1", "x-a=2 3", "X-B=", "Transfer-Encoding=chunked"])
    }

    @Test func `a redirect is not followed, and content is not decoded`() async throws {
        let server = try RawServer(
            answering: "HTTP/1.1 302 Found\r\nLocation: /b\r\nContent-Encoding: gzip\r\nContent-Length: 3\r\n\r\nraw"
        )
        defer { server.stop() }

        #expect(try await client.text(OutboundRequest(.GET, server.url)) == "raw")
        #expect(server.requests.count == 1)
    }

    @Test(arguments: [
        "Content-Length: 4\r\nContent-Length: 2\r\n\r\nabcd", "Content-Length: 2, 4\r\n\r\nabcd",
        "Content-Length: +2\r\n\r\nab", "Content-Length: 99999999999999999999\r\n\r\nab",
        "Content-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "Content-Length: 4\r\n\r\nab",
        "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n", "X-A: 1\r\n", "Content-Length : 2\r\n\r\nab",
    ])
    func `a response of uncertain length is a failure`(rest: String) async throws {
        let server = try RawServer { peer in
            peer.readRequest()
            peer.write("HTTP/1.1 200 OK\r\n" + rest)
        }
        defer { server.stop() }

        #expect(await client.failure(OutboundRequest(.GET, server.url))?.isUnsent == false)
    }

    @Test func `heads and bodies have limits`() async throws {
        let field = "X-A: \(String(repeating: "a", count: 1_000))\r\n"
        let long = try RawServer(answering: "HTTP/1.1 204 OK\r\n" + String(repeating: field, count: 270) + "\r\n")
        let short = try RawServer()
        defer { for server in [long, short] { server.stop() } }

        #expect(await client.failure(OutboundRequest(.GET, long.url))?.description.contains("KiB of headers") == true)
        await #expect(throws: OutboundFailure(.tooLarge(limit: 1), isUnsent: false)) {
            try await client.send(OutboundRequest(.GET, short.url)).body.collect(upTo: 1)
        }
        #expect(throws: OutboundFailure(.tooLarge(limit: 1), isUnsent: false)) {
            try client.sendBlocking(OutboundRequest(.GET, short.url), until: .now + .seconds(60), limit: 1)
        }
        let whole = try client.sendBlocking(OutboundRequest(.GET, short.url), until: .now + .seconds(60), limit: 2)
        #expect(whole.status == 200 && whole.body == Array("ok".utf8))
    }
}
