import Basics
import Testing

@testable import HTTPAPI

@Suite struct ResponseTests {
    private func fields(_ response: Response) -> [String] {
        response.headers(date: "today").map { "\($0.name): \($0.value)" }
    }

    @Test func `a response with a body says its length, and is neither sniffed nor stored`() {
        let expected = [
            "Content-Type: application/json", "X-Content-Type-Options: nosniff", "Cache-Control: no-store",
            "Content-Length: 2", "Date: today", "Server: Thalweg",
        ]

        #expect(self.fields(Response.text("{}", contentType: "application/json")) == expected)
    }

    @Test func `a response without content says no length`() {
        let expected = ["Date: today", "Server: Thalweg"]

        #expect(self.fields(Response.done()) == expected)
    }

    @Test func `a response's own fields replace the usual ones`() {
        var response = Response.text("a")
        response.fields = [(name: "Cache-Control", value: "no-cache")]
        let expected = [
            "Content-Type: text/plain; charset=utf-8", "Cache-Control: no-cache", "X-Content-Type-Options: nosniff",
            "Content-Security-Policy: default-src 'none'; sandbox", "Content-Length: 1", "Date: today",
            "Server: Thalweg",
        ]

        #expect(self.fields(response) == expected)
    }
}
