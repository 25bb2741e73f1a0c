import Testing

@testable import BuiltInJobs

@Suite struct LogTests {
    @Test(
        arguments: [
            (["abcd"], "1 abcd 2 abc 3 abcd", "1 *** 2 abc 3 ***"), (["abab"], "xabababx", "x***x"),
            (["abcd", "abcdef"], "abcdef abcde", "*** ***e"), (["a b/\"c"], #"a%20b%2F%22c a b/\"c"#, "*** ***"),
            (["line one\nline two"], "2: line two", "2: ***"), (["hunter2"], "aHVudGVyMg==", "***"),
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
        #expect(others == ["\(omitted) bytes of the log are left out here.\n", "the reason\n"])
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
