import Basics
import HTTPFraming

/// What reads the connections of HTTP clients.
extension FuzzTarget {
    static let httpTargets = [http1, http2]

    /// The first byte is the size of the pieces in which the rest arrives.
    private static let http1 = FuzzTarget(
        name: "http1",
        what: "requests of HTTP/1.1",
        bytesLimit: 1_024,
        seeds: {
            [
                "GET /a?b HTTP/1.1\r\nHost: a\r\n\r\nGET http://b/c HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
                "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 3\r\n\r\nabc\r\n",
                "PUT / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2;a=b\r\nab\r\n0\r\nX: 1\r\n\r\n",
            ].map { [2] + $0.utf8 }
        },
        dictionary: ["\r\n", "Content-Length: ", "Transfer-Encoding: ", "chunked", "Host: ", " HTTP/1.0"],
        run: { input in
            let bytes = Array(input.dropFirst())
            let whole = requests(in: bytes, pieceBytes: bytes.count + 1)
            let split = requests(in: bytes, pieceBytes: Int(input.first ?? 0) + 1)
            return whole == split ? nil : "other requests when the input is split"
        }
    )

    private static func requests(in bytes: [UInt8], pieceBytes: Int) -> [UInt8] {
        var parser = RequestParser(byteLimit: 256, fieldLimit: 8)
        var found: [UInt8] = []
        do {
            for start in stride(from: 0, to: bytes.count, by: pieceBytes) {
                parser.append(bytes[start...].prefix(pieceBytes))
                while let part = try parser.next() {
                    switch part {
                    case .head(let head): found += "\(head.method) \(head.target) \(head.headers.map { $0 + $1 })".utf8
                    case .body(let body): found += body
                    case .end: found += "end".utf8
                    }
                }
            }
        } catch {
            found += String(error.status).utf8
        }
        return found
    }

    /// The frames that follow the client's preface.
    private static let http2 = FuzzTarget(
        name: "http2",
        what: "frames of HTTP/2",
        bytesLimit: 1_024,
        seeds: {
            let head: [UInt8] = [0, 0, 6, 1, 4, 0, 0, 0, 1, 0x83, 0x87, 0x84, 1, 1, 97]
            return [head + [0, 0, 2, 0, 1, 0, 0, 0, 1, 98, 99], head + [0, 0, 4, 3, 0, 0, 0, 0, 1, 0, 0, 0, 8]]
        },
        run: { input in
            let server = EchoServer()
            let session = HTTP2Session(limits: HTTP2Limits(streamCount: 4, headerBytes: 512))
            session.start(delegate: server)
            let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8) + [0, 0, 0, 4, 0, 0, 0, 0, 0]
            for piece in [preface, Array(input.prefix(input.count / 2)), Array(input.dropFirst(input.count / 2))] {
                piece.withUnsafeBytes { session.receive($0, at: .zero) }
                _ = session.output(upTo: .max)
            }
            session.close()
            return server.openCount == 0 ? nil : "a stream that was not closed exactly once"
        }
    )
}

private final class EchoServer: HTTP2SessionDelegate {
    private final class Echo: HTTP2StreamDelegate {
        let stream: HTTP2Stream
        let server: EchoServer

        init(_ stream: HTTP2Stream, of server: EchoServer) {
            self.stream = stream
            self.server = server
        }

        func received(_ bytes: [UInt8]) { self.stream.write(bytes) }
        func requestEnded() { self.stream.end(trailers: ["done": "yes"]) }
        func closed() { self.server.openCount -= 1 }
    }

    var openCount = 0

    func opened(_ stream: HTTP2Stream, _ head: RequestHead) {
        self.openCount += 1
        stream.delegate = Echo(stream, of: self)
        stream.respond(status: 200, headers: head.headers)
    }

    func outputIsDue() {}
}
