import Basics
import ProcessKit
import Testing

@testable import BuiltInJobs
@testable import JobKit

@Suite struct LogTests {
    @Test(
        arguments: [
            (["abcd"], "1 abcd 2 abc 3 abcd", "1 *** 2 abc 3 ***"), (["abab"], "xabababx", "x***x"),
            (["abcd", "abcdef"], "abcdef abcde", "*** ***e"), (["a b/\"c"], #"a%20b%2F%22c a b/\"c"#, "*** ***"),
            (["line one\nline two"], "2: line two", "2: ***"), (["hunter2"], "aHVudGVyMg==", "***"),
            (
                ["/ü😀+x"],
                #"\/\u00fc\ud83d\ude00\u002Bx %2f%C3%BC😀%252Bx &#47;&uuml;&#x1F600;+x \/ü"#, #"*** *** *** \/ü"#
            ),
        ])
    func `secrets are masked wherever a stream is cut`(secrets: [String], text: String, masked: String) {
        var original = SecretMask()
        for secret in secrets { original.add(secret) }
        let bytes = Array(text.utf8)

        for size in 1...bytes.count {
            var mask = original
            let pieces = stride(from: 0, to: bytes.count, by: size).map { Array(bytes[$0...].prefix(size)) }
            let output = pieces.flatMap { mask.pass($0) } + mask.pass([], isLast: true)

            #expect(String(decoding: output, as: UTF8.self) == masked, "pieces of \(size)")
        }
    }

    @Test func `a line is sent when it is whole, and again until it has arrived`() {
        var log = LogBuffer(start: 0)

        log.append(Array("one\ntw".utf8), to: .output)
        log.seal(at: 1, isLast: false)
        log.append(Array("o\0\n".utf8), to: .output)
        log.seal(at: 2, isLast: false)

        #expect(log.batch.map(\.text) == ["one\n", "two \n"])
        log.forget(through: 1)
        #expect(log.batch.map(\.sequence) == [2])
    }

    @Test func `of a flood the beginning and the end are kept, and it is said how much is not`() throws {
        let attempt = try Workbench.attempt()
        let piece = Array(String(repeating: "é", count: 32 << 10).utf8)

        attempt.write(Array("first\n".utf8), to: .output)
        for number in 1...100 {
            attempt.write(piece, to: .output)
            if number == 50 { attempt.write(Array("the reason\n".utf8), to: .errors) }
        }
        attempt.write(Array("last!\n".utf8), to: .output)

        let log = attempt.wholeLog()
        let output = log.filter { $0.stream == .output }.map(\.text).joined()
        #expect(output.hasPrefix("first\né") && output.hasSuffix("élast!\n") && !output.contains("\u{FFFD}"))
        #expect(output.utf8.count == LogBuffer.headBytes + LogBuffer.tailBytes)
        let omitted = 12 + 100 * piece.count - output.utf8.count
        let others = log.filter { $0.stream != .output }.map(\.text)
        #expect(others == ["\(omitted) bytes of the log are left out here; --whole shows them.\n", "the reason\n"])
    }

    @Test func `the whole log has every line once, however its streams are cut, and a short one is not sent`() throws {
        let attempt = try Workbench.attempt()
        let line = String(repeating: "x", count: 99_998)
        var (frames, text, ends) = (FrameStream(), [UInt8](), 0)
        func collect(isLast: Bool) throws {
            while let piece = attempt.unsentPiece(isLast: isLast) {
                try #require(piece.offset == text.count && attempt.unsentPiece(isLast: isLast) == piece)
                frames.add(piece.frames)
                while let bytes = frames.next() { (text, ends) = (text + bytes, ends + (bytes.isEmpty ? 1 : 0)) }
                attempt.forgetPiece()
            }
        }

        for number in 1...30 {
            attempt.write(Array(line.utf8), to: .output)
            attempt.write(Array("error \(number)\n".utf8), to: .errors)
            attempt.write(Array("!\n".utf8), to: .output)
            if number % 7 == 0 { try collect(isLast: false) }
            if number == 7 { #expect(text.isEmpty) }
        }
        attempt.write(Array("no end".utf8), to: .output)
        try collect(isLast: true)

        let isWhole = text == Array(((1...30).map { "error \($0)\n\(line)!\n" }.joined() + "no end\n").utf8)
        #expect(isWhole && ends == 1)
        #expect(WholeLog.lines(of: text, with: Array("r 3".utf8)) == Array("error 3\nerror 30\n".utf8))
    }

    @Test func `a program waits while its log does, and loses nothing`() async throws {
        try await Workbench.with { bench async throws in
            let attempt = try Workbench.attempt()
            let with = #"{"script":"head -c 24000000 /dev/urandom; touch done","directory":"\#(bench.folder)"}"#
            async let result = bench.run("shell", with, attempt)
            #expect(try await onOwnThread { waitFor(seconds: 60) { attempt.isLogBehind ? true : nil } } == true)
            #expect(bench.names == [])

            var length = 0
            func collect(isLast: Bool) {
                while let piece = attempt.unsentPiece(isLast: isLast) {
                    length += piece.length
                    attempt.forgetPiece()
                }
            }
            while bench.names.isEmpty {
                _ = try await onOwnThread { waitFor(seconds: 0.1) { attempt.hasPieces ? true : nil } }
                collect(isLast: false)
            }
            _ = try await result
            collect(isLast: true)

            #expect((24_000_000...24_000_001).contains(length))
        }
    }

    @Test func `progress of a month makes some hundred entries`() {
        var (log, count) = (LogBuffer(start: 0), 0)

        for minute in 0..<Int64(30 * 1_440) {
            log.setProgress("minute \(minute)")
            log.seal(at: minute * 60_000, isLast: false)
            count += log.batch.count
            log.forget(through: .max)
        }

        #expect((100..<500).contains(count))
    }
}
