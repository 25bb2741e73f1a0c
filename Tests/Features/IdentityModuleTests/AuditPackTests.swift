import Basics
import PlainState
import Records
import StateMachine
import Testing

@testable import Identity

@Suite struct AuditPackTests {
    /// A group, and a follower that applies its events.
    private final class Group {
        private let follower = PlainState()
        private let memory: MemoryMachine

        init() throws {
            let machine = GroupMachine(group: 1, catalogue: Catalogue([.identity]), runtimes: [])
            memory = try MemoryMachine(machine, on: PlainState(), follower: follower)
        }

        var packs: [AuditPack] { get throws { try follower.rows(AuditPack.self).scan(limit: .max) } }

        /// - Parameter singly: one entry to a command, which is too few for a pack.
        func append(_ entries: [AuditRecord], kept: Int64, singly: Bool = false) throws {
            // One trail after the other, as a command takes them, so that the keys are the same.
            let inOrder = AuditTrail.allCases.flatMap { trail in entries.filter { $0.trail == trail } }
            for part in singly ? inOrder.map({ [$0] }) : [entries] {
                try memory.send(Command(AppendAudit(part, kept: kept)), at: 0)
            }
        }

        func rows(of trail: AuditTrail) throws -> [ViewRow] {
            var rows = try follower.rows(AuditRecord.self).scan(limit: .max).filter { $0.trail == trail }
                .map { (key: $0.key.rawValue, row: $0.row) }
            for pack in try packs where pack.trail == trail {
                let fields = try View.auditLog.fields.indices.dropFirst().map(pack.values)
                for place in 0..<pack.rowCount {
                    let key = pack.id.rawValue - Int64(pack.rowCount - 1 - place)
                    rows.append((key, ViewRow(values: [.integer(key)] + fields.map { $0(place) })))
                }
            }
            return rows.sorted { $0.key < $1.key }.map(\.row)
        }
    }

    private static func entries(_ count: Int, _ random: inout SplitMix64) -> [AuditRecord] {
        // The two forms of é are equal as strings, but not in a hash.
        let texts = [nil, "", "\u{E9}", "e\u{301}", "a text of more than fifteen bytes"]
        func text() -> String? { texts[Int.random(in: 0..<texts.count, using: &random)] }
        var entry = AuditRecord.blank
        return (0..<count).map { _ in
            entry.trail = Int.random(in: 0..<4, using: &random) == 0 ? .access : .processes
            entry.time = GroupTime(Int64.random(in: -1...1, using: &random))
            switch Int.random(in: 0..<8, using: &random) {
            case 0: entry.actorID = text()
            case 1: entry.entityKey = text() ?? "1"
            case 2: entry.entityDescription = text()
            case 3: entry.tenantID = text()
            case 4: entry.count += 1
            default: break
            }
            return entry
        }
    }

    @Test func `packs continue a trail with the same entries and hashes, and leave it without a gap`() throws {
        var random = SplitMix64(seed: 1)
        let (plain, packed, kept, largest) = try (Group(), Group(), 100, 70)
        for round in 0..<16 {
            let entries = Self.entries(Int.random(in: 1...largest, using: &random), &random)
            try plain.append(entries, kept: .max, singly: true)
            try packed.append(entries, kept: Int64(kept), singly: round < 4)

            if round < 4 { #expect(try packed.packs.isEmpty) }
            for trail in AuditTrail.allCases {
                let (all, rows) = (try plain.rows(of: trail), try packed.rows(of: trail))
                #expect(rows == all.suffix(rows.count))
                #expect((min(kept, all.count)..<kept + largest).contains(rows.count))
            }
        }
        #expect(try !packed.packs.isEmpty)
    }

    @Test func `a changed byte of a pack is found, and never traps`() throws {
        var random = SplitMix64(seed: 4)
        let group = try Group()
        try group.append(Self.entries(30, &random), kept: .max)
        let original = try #require(try group.packs.first)
        var writer = ByteWriter()
        original.write(to: &writer)
        func isIntact(_ bytes: [UInt8]) -> Bool {
            var reader = ByteReader(bytes)
            guard let pack = try? AuditPack(from: &reader),
                let fields = try? View.auditLog.fields.indices.dropFirst().map(pack.values)
            else { return false }
            var chain = AuditVerification()
            for place in 0..<pack.rowCount {
                let key = pack.id.rawValue &- Int64(pack.rowCount - 1 - place)
                chain.add(ViewRow(values: [.integer(key)] + fields.map { $0(place) }))
            }
            return chain.fault == nil
        }

        #expect(isIntact(writer.bytes))
        let bits = writer.bytes.map { _ in UInt8.random(in: 0..<8, using: &random) }
        for place in stride(from: 0, to: bits.count, by: 7) {
            var bytes = writer.bytes
            bytes[place] ^= 1 << bits[place]
            #expect(!isIntact(bytes), "byte \(place)")
        }
    }

    @Test func `only a later entry than the next one means a gap`() throws {
        var random = SplitMix64(seed: 5)
        let group = try Group()
        try group.append(Self.entries(30, &random), kept: .max)
        let rows = try group.rows(of: .processes)
        var chain = AuditVerification()

        #expect(!chain.hasGap(before: rows[3]))
        chain.add(rows[1])
        #expect(rows.prefix(4).map(chain.hasGap) == [false, false, false, true])
    }
}
