import NIOCore
import NIOHTTP1
import Testing

@testable import HTTPAPI

@Suite struct ResponseTests {
    private func lines(_ response: Response, connection: String? = nil, withBody: Bool = true) -> [String]? {
        guard let bytes = response.serialized(date: "today", connection: connection, withBody: withBody) else {
            return nil
        }
        return String(buffer: bytes).split(separator: "\r\n", omittingEmptySubsequences: false).map { String($0) }
    }

    @Test func `a small response is one piece, with its length also where the body is left out`() {
        let response = Response.text("{}", contentType: "application/json")
        let head = [
            "HTTP/1.1 200 OK", "Content-Type: application/json", "X-Content-Type-Options: nosniff",
            "Cache-Control: no-store", "Content-Length: 2", "Date: today", "Server: Thalweg", "",
        ]

        #expect(self.lines(response) == head + ["{}"])
        #expect(self.lines(response, withBody: false) == head + [""])
    }

    @Test func `a response without content says no length`() {
        let expected = ["HTTP/1.1 204 No Content", "Date: today", "Server: Thalweg", "Connection: keep-alive", "", ""]

        #expect(self.lines(Response.done(), connection: "keep-alive") == expected)
    }

    @Test func `a response's own fields replace the usual ones, in one piece as in a head`() {
        var response = Response.text("a")
        response.fields = [(name: "Cache-Control", value: "no-cache")]
        let fields = [
            "Content-Type: text/plain; charset=utf-8", "Cache-Control: no-cache", "X-Content-Type-Options: nosniff",
            "Content-Security-Policy: default-src 'none'; sandbox", "Content-Length: 1", "Date: today",
            "Server: Thalweg",
        ]
        let expected: [String] = ["HTTP/1.1 200 OK"] + fields + ["", "a"]
        let inHead: [String] = response.head(date: "today", connection: nil).headers.map { "\($0.name): \($0.value)" }

        #expect(self.lines(response) == expected)
        #expect(inHead == fields)
    }

    @Test func `a body that is large or still to come is not copied`() {
        let largest = String(repeating: "a", count: Response.copiedBytes)
        var fed = Response(status: 200)
        fed.feed = { _ in }
        var downloaded = Response(status: 200)
        downloaded.download = Download(byteCount: 1, send: { _ in })

        #expect(self.lines(Response.text(largest))?.last == largest)
        #expect(self.lines(Response.text(largest + "a")) == nil)
        #expect(self.lines(fed) == nil)
        #expect(self.lines(downloaded) == nil)
    }
}
