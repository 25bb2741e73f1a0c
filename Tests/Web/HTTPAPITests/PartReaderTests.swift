import Basics
import Testing

@testable import HTTPAPI

@Suite struct PartReaderTests {
    private final class Bytes: ByteSource {
        var rest: ArraySlice<UInt8>

        init(_ bytes: [UInt8]) { self.rest = bytes[...] }

        func read(_ count: Int, into take: (UnsafeRawBufferPointer) -> Void) {
            let piece = self.rest.prefix(count)
            piece.withUnsafeBytes(take)
            self.rest = self.rest.dropFirst(piece.count)
        }
    }

    private static func form(_ contents: [[UInt8]]) -> [UInt8] {
        let head = Array("--cut\r\nContent-Disposition: form-data; name=\"f\"\r\n\r\n".utf8)
        return contents.flatMap { head + $0 + [13, 10] } + Array("--cut--\r\n".utf8)
    }

    private static func read(_ body: [UInt8], step: Int = 100_000) async throws -> [[UInt8]] {
        let reader = try PartReader(Bytes(body), contentType: "multipart/form-data; boundary=cut")
        var contents: [[UInt8]] = []
        while try await reader.next() != nil {
            var (content, wanted) = ([UInt8](), 0)
            while content.count == wanted {
                wanted += step
                try await reader.fill(&content, to: wanted)
            }
            contents.append(content)
        }
        return contents
    }

    @Test func `a boundary is found wherever the window ends, and what only begins like one is content`() async throws {
        for size in (256 << 10 - 130)...(256 << 10 - 40) {
            let contents = [[UInt8](repeating: 7, count: size) + "\r\n--cu".utf8, [], Array("\r\r\n-".utf8)]
            let isSame = try await Self.read(Self.form(contents)) == contents
            #expect(isSame, "\(size)")
        }
    }

    @Test func `a form that ends early is refused, and no damage to one is a crash`() async throws {
        let body = Self.form([Array("one".utf8), Array("two".utf8)])
        for count in 0..<body.count - 2 {
            await #expect(throws: Problem.self, "\(count)") { try await Self.read(Array(body[..<count]), step: 2) }
        }
        var random = SplitMix64(seed: 1)
        for _ in 0..<2_000 {
            var damaged = body
            for _ in 0..<3 { damaged[random.next(below: body.count)] = body[random.next(below: body.count)] }
            #expect((try? await Self.read(damaged, step: 2))?.count ?? 0 <= 2)
        }
    }
}
