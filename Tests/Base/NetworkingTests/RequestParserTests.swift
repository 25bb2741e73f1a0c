import Basics
import Foundation
import HTTPFraming
import Testing

@Suite struct RequestParserTests {
    private struct Reading: Equatable {
        /// In the judge's notation.
        var requests: [[UInt8]] = []
        var refusal: MalformedRequest?
    }

    private static func read(_ pieces: [ArraySlice<UInt8>]) -> Reading {
        var parser = RequestParser(byteLimit: 32 << 10, fieldLimit: 100)
        var reading = Reading()
        var current: [UInt8] = []
        do {
            for piece in pieces {
                parser.append(piece)
                while let part = try parser.next() {
                    switch part {
                    case .head(let head):
                        let line = "\(head.method) \(head.target) \(head.version == .http11 ? "1.1" : "1.0")"
                        let lines = [line] + head.headers.map { "\($0.name):\($0.value)" }
                        current = (lines.joined(separator: "\n") + "\n\n").utf8.map(HeaderSyntax.lowercased)
                    case .body(let bytes): current += bytes
                    case .end: reading.requests.append(current)
                    }
                }
            }
        } catch {
            reading.refusal = error
        }
        return reading
    }

    private static func read(_ text: String) -> Reading { self.read([Array(text.utf8)[...]]) }

    private static func get(_ lines: [String]) -> String {
        (["GET / HTTP/1.1", "Host: a"] + lines + ["", ""]).joined(separator: "\r\n")
    }

    private static func chunked(_ body: String) -> String { self.get(["Transfer-Encoding: chunked"]) + body }

    private static func judgements() throws -> [[Substring]] {
        let folder = URL(filePath: #filePath).deletingLastPathComponent().path
        let path = ProcessInfo.processInfo.environment["PATH"] ?? ""
        let output = Pipe()
        let process = Process()
        process.executableURL = URL(filePath: "/usr/bin/env")
        process.arguments = [
            "PATH=\(folder)/../../../.build/tools/python/bin:\(path)", "python3", "\(folder)/judge_http.py", "1",
        ]
        process.standardOutput = output
        try process.run()
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        try #require(process.terminationStatus == 0, "the judge needs h11; run scripts/setup --tests")
        return text.split(separator: "\n").map { $0.split(separator: " ") }
    }

    private static func bytes(hex: Substring) -> [UInt8] {
        let digits = hex.utf8.map { $0 & 15 + ($0 > 57 ? 9 : 0) }
        return stride(from: 0, to: digits.count, by: 2).map { digits[$0] << 4 | digits[$0 + 1] }
    }

    /// h11 accepts more damage, such as a bare LF. But what is accepted here must be what it reads.
    @Test func `requests are read as h11 reads them, wherever the input is split`() throws {
        var refused = 0
        let judgements = try Self.judgements()
        for words in judgements {
            let input = Self.bytes(hex: words[1])
            let expected = words.dropFirst(2).map { Self.bytes(hex: $0) }
            let comment = Comment(rawValue: String(decoding: input, as: UTF8.self).debugDescription)
            let whole = Self.read([input[...]])
            if words[0] == "whole" { try #require(whole == Reading(requests: expected) && !expected.isEmpty, comment) }
            // Bytes that are not UTF-8 are replaced in a head.
            let texts = [whole.requests, expected].map { $0.map { String(decoding: $0, as: UTF8.self) } }
            try #require(whole.refusal == nil ? texts[0] == texts[1] : texts[1].starts(with: texts[0]), comment)
            try #require(Self.read(input.indices.map { input[$0...$0] }) == whole, comment)
            try #require(input.indices.allSatisfy { Self.read([input[..<$0], input[$0...]]) == whole }, comment)
            if whole.refusal != nil { refused += 1 }
        }
        #expect(judgements.count == 600 && (100..<400).contains(refused))
    }

    private static let ambiguous = [
        get(["Content-Length: 1", "Content-Length: 1"]), get(["Content-Length: 1, 1"]), get(["Content-Length: +1"]),
        get(["Content-Length: 18446744073709551638"]), get(["Content-Length:"]), get(["Content-Length : 1"]),
        get(["Content-Length: 4", "Transfer-Encoding: chunked"]),
        get([": 1"]), get(["X A: 1"]), get(["X: 1", " 2"]), get(["X: 1\nY: 2"]), get(["X: 1\rY: 2"]), get(["X: \0"]),
        get(["Host: b"]), "GET / HTTP/1.1\r\n\r\n", "GET / HTTP/1.1\r\nHost: a\r\n\n", "GET / HTTP/3.0\r\n",
        "GET /a\tb HTTP/1.1\r\n", "GET a HTTP/1.0\r\n\r\n", "GET / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n",
        "\u{16}\u{03}", chunked("0x1\r\n"), chunked("1 x\r\n"), chunked("-0\r\n"), chunked("10000000000000000\r\n"),
        chunked("1;a\nb\r\n"), chunked("1\r\naxx0\r\n\r\n"), chunked("0\r\n\n"),
    ]

    @Test func `what a proxy might read differently is refused`() {
        #expect(Self.ambiguous.filter { Self.read($0) != Reading(refusal: .invalid) } == [])
    }

    @Test func `a transfer coding other than chunked is not implemented`() {
        for codings in ["gzip, chunked", "chunked, gzip", "xchunked"] {
            #expect(Self.read(Self.get(["Transfer-Encoding: \(codings)"])).refusal == .unknownTransferCoding)
        }
    }

    @Test func `the target and trailers count towards the limits of a head`() {
        let many = (0..<99).map { "X-\($0): 1" }
        let half = String(repeating: "a", count: 17 << 10)
        let tooLarge = [
            Self.get(many + ["Y: 1"]), Self.get(["X: \(half)", "Y: \(half)"]), "GET /\(half)\(half)",
            "GET /\(half) HTTP/1.1\r\nX: \(half)\r\n", Self.chunked("0\r\nX: \(half)\r\nY: \(half)\r\n"),
            Self.chunked("0\r\n" + many.joined(separator: "\r\n") + "\r\n"),
        ]

        #expect(tooLarge.map { Self.read($0).refusal } == tooLarge.map { _ in .headTooLarge })
        #expect(Self.read(Self.get(many) + Self.get(many) + Self.get(["X: \(half)"])).requests.count == 3)
    }

    @Test func `an absolute target becomes a path and a host`() {
        let reading = Self.read("GET HTTP://b:80?c HTTP/1.1\r\nHost: a\r\n\r\n")

        #expect(reading == Reading(requests: [Array("get /?c 1.1\nhost:b:80\n\n".utf8)]))
    }
}
