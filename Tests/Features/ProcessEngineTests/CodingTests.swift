import Basics
import Foundation
import ProcessEngine
import Records
import TestCatalogue
import Testing

@Suite struct CodingTests {
    private static func bytes(_ write: (inout ByteWriter) -> Void) -> [UInt8] {
        var writer = ByteWriter()
        write(&writer)
        return writer.bytes
    }

    private static func readBack<Value>(
        _ bytes: [UInt8],
        by read: (Catalogue) -> (inout ByteReader) throws -> Value
    ) throws -> Value {
        var reader = ByteReader(bytes)
        let result = try read(.installed)(&reader)
        #expect(reader.isAtEnd, "bytes are left of \(result)")
        return result
    }

    @Test(arguments: CodingSamples.events.map(\.name)) func `an event comes back as it was`(name: String) throws {
        let event = try #require(CodingSamples.events.first { $0.name == name }?.event)
        #expect(try Self.readBack(Self.bytes(event.write), by: Catalogue.event) == event)
    }

    @Test func `answers and commands come back as they were`() throws {
        for answer in CodingSamples.answers {
            #expect(try Self.readBack(Self.bytes(answer.write), by: Catalogue.answer) == answer)
        }
        for command in CodingSamples.commands {
            #expect(try Self.readBack(Self.bytes(command.write), by: Catalogue.command) == command)
        }
    }

    @Test func `what groups tell each other comes back as it was, and nothing else is taken from others`() throws {
        for command in CodingSamples.internalCommands {
            let bytes = Self.bytes(command.write)
            if command.mayBeSent {
                #expect(try Self.readBack(bytes, by: Catalogue.internalCommand) == command)
            } else {
                #expect(throws: DecodingFailure.self) {
                    try Self.readBack(bytes, by: Catalogue.internalCommand)
                }
            }
        }
    }

    @Test func `different commands have different hashes`() {
        #expect(Set(CodingSamples.commands.map { CommandHash.of($0) }).count == CodingSamples.commands.count)
    }

    @Test func `a command has one hash, whether it is encoded for it, keeps it or was received`() throws {
        #expect(StableHash.of(Array("a".utf8)) == Int64(bitPattern: 0xaf63_dc4c_8601_ec8c))
        for command in CodingSamples.commands {
            var kept = command
            kept.requester = Requester(subject: "ada")
            kept.keepHashIfMarked()
            let received = try Self.readBack(Self.bytes(kept.write), by: Catalogue.command)

            let hashes = [kept, received, Command(received.content)].map { CommandHash.of($0) }
            #expect(Set(hashes) == [CommandHash.of(command)], "\(command)")
        }
    }

    @Test func `ids of requests that differ in any part have different hashes`() {
        var ids: [RequestID] = [.client("a"), .client("b"), .client(tenantID: "other", key: "a")]
        for gateway in [
            GatewayID(.commands, incarnation: 1 << 40), GatewayID(.polls, incarnation: 1 << 40),
            GatewayID(.commands, incarnation: 1 << 41),
        ] {
            for sequence: UInt64 in 1...100 { ids.append(.gateway(gateway, sequence: sequence)) }
        }

        #expect(Set(ids.map { $0._rawHashValue(seed: 5) }).count == ids.count)
        #expect(Set(ids + ids).count == ids.count)
    }

    @Test func `all kinds of events are among the samples`() throws {
        var kinds: Set<UInt64> = []
        for sample in CodingSamples.events {
            var reader = ByteReader(Self.bytes(sample.event.write))
            try reader.readLevel()
            kinds.insert((try? reader.unsigned()) ?? 0)
        }
        #expect(kinds == Set(Catalogue.installed.modules.flatMap(\.events).map { $0.number }))
    }

    @Test func `what is written now is what was written before`() throws {
        // The log of an older version must stay readable: a changed form needs a new kind of event. The file is written
        // anew with THALWEG_REWRITE_GOLDEN=1, and read before it is committed.
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Golden/events.txt")
        let lines = CodingSamples.events.map { name, event in
            "\(name) "
                + Self.bytes(event.write).map { byte in
                    let text = String(byte, radix: 16)
                    return text.count == 1 ? "0" + text : text
                }.joined()
        }
        let text = lines.joined(separator: "\n") + "\n"
        if ProcessInfo.processInfo.environment["THALWEG_REWRITE_GOLDEN"] == "1" {
            try Data(text.utf8).write(to: file)
        }

        let golden = String(decoding: try Data(contentsOf: file), as: UTF8.self)
        for (now, before) in zip(lines, golden.split(separator: "\n")) { #expect(now == before) }
        #expect(text == golden)
    }

    @Test func `cut or changed bytes are refused or read, but never trap`() throws {
        var random = SplitMix64(seed: 4)
        let originals =
            CodingSamples.events.map { Self.bytes($0.event.write) } + CodingSamples.answers.map { Self.bytes($0.write) }
            + CodingSamples.commands.map { Self.bytes($0.write) }
            + CodingSamples.internalCommands.map { Self.bytes($0.write) }
        var refused = 0
        for original in originals {
            for end in 0..<original.count { refused += Self.tryAll(Array(original[..<end])) }
            for _ in 0..<200 {
                var changed = original
                for _ in 0..<Int.random(in: 1...4, using: &random) {
                    let position = Int.random(in: 0..<changed.count, using: &random)
                    switch Int.random(in: 0..<4, using: &random) {
                    case 0: changed[position] = .random(in: 0...255, using: &random)
                    case 1: changed[position] = [0, 0x7f, 0x80, 0xff].randomElement(using: &random) ?? 0
                    case 2 where changed.count > 1: changed.remove(at: position)
                    default: changed.insert(0xff, at: position)
                    }
                }
                refused += Self.tryAll(changed)
            }
        }
        #expect(refused > 1_000)
    }

    /// - Returns: how many readers refused the bytes.
    private static func tryAll(_ bytes: [UInt8]) -> Int {
        var refused = 0
        for read in readers {
            do { try read(bytes) } catch { refused += 1 }
        }
        return refused
    }

    private static let readers: [@Sendable ([UInt8]) throws -> Void] = [
        {
            var reader = ByteReader($0)
            let event = try Catalogue.installed.event(from: &reader)
            // What can be read can be written and read again.
            #expect(try readBack(bytes(event.write), by: Catalogue.event) == event)
        },
        {
            var reader = ByteReader($0)
            _ = try Catalogue.installed.answer(from: &reader)
        },
        {
            var reader = ByteReader($0)
            _ = try Catalogue.installed.command(from: &reader)
        },
        {
            var reader = ByteReader($0)
            _ = try Catalogue.installed.internalCommand(from: &reader)
        },
    ]

    @Test func `an unknown kind of event is said to be one`() {
        #expect(throws: UnknownEventKind.self) {
            var reader = ByteReader([0xe7, 0x07])
            _ = try Catalogue.installed.event(from: &reader)
        }
    }

    @Test(arguments: [Int64.min, -1, 0, 1, 63, 64, 1 << 40, .max]) func `integers come back`(value: Int64) throws {
        var writer = ByteWriter()
        writer.write(value)
        writer.write(UInt64(bitPattern: value))
        var reader = ByteReader(writer.bytes)
        #expect(try reader.int64() == value)
        #expect(try reader.unsigned() == UInt64(bitPattern: value))
    }
}
