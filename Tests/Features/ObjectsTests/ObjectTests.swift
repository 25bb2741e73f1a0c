import Basics
import JSON
import PlainState
import Records
import StateMachine
import Testing

@testable import Objects

/// A leader that does what is due as a replica would, and a follower that gets its events as bytes.
final class ObjectWorld {
    private static let catalogue = Catalogue([.objects])

    let (state, follower) = (PlainState(), PlainState())
    private var now = GroupTime(1_000)
    private var memory: MemoryMachine!
    /// What triggers were told.
    private(set) var arrivals: [ObjectArrival] = []

    init() throws {
        let upkeep = ObjectUpkeep { [unowned self] arrival, _ in arrivals.append(arrival) }
        let machine = GroupMachine(group: 1, catalogue: Self.catalogue, runtimes: [upkeep])
        memory = try MemoryMachine(machine, on: state, follower: follower)
    }

    var machine: GroupMachine { memory.machine }

    static func name(_ name: String) -> ObjectName { ObjectName(name, in: "c", tenantID: defaultTenantID) }

    static func json(_ name: String, _ value: String) -> StoreObject {
        StoreObject(
            ObjectRecord(name: Self.name(name), size: Int64(value.utf8.count), contentHash: value, value: value)
        )
    }

    static func blob(_ name: String, upload: Key) -> StoreObject {
        var command = StoreObject(ObjectRecord(name: Self.name(name), size: 20_000))
        (command.upload, command.blob.grace, command.blob.chunks) = (upload, 500, ChunkName(of: [1]).description)
        return command
    }

    private func process(_ input: MachineInput) throws -> Answer? { try memory.execute(input, at: now).answer }

    /// - Returns: the code of its rejection, if any.
    @discardableResult
    func send(_ command: some CommandKind) throws -> Rejection.Code? {
        let id = RequestID.gateway(GatewayID(.local, incarnation: 1), sequence: 1)
        do {
            let answer = try process(.client(RequestedCommand(id: id, command: Command(command))))
            if case .rejected(let rejection)? = answer { return rejection.code }
        } catch let rejection as Rejection {
            return rejection.code
        }
        try pass(0)
        return nil
    }

    func configure(indexes: [String] = [], keep: Int64 = 10, timeToLive: Int64? = nil) throws {
        var row = CollectionRecord(tenantID: defaultTenantID, name: "c")
        (row.indexes, row.keepVersions, row.timeToLive) = (indexes, keep, timeToLive)
        #expect(try send(SaveCollection(row)) == nil)
    }

    func beginUpload() throws -> Key {
        try send(BeginUpload())
        return try #require(try all(UploadRecord.self).last).key
    }

    /// Does what is due then, and checks what always holds.
    func pass(_ milliseconds: Int64) throws {
        now = now + milliseconds
        for _ in 0..<100 {
            guard let command = try machine.due(state, now: now, limit: 1, endsLeases: true).first else { break }
            _ = try process(.scheduled(command))
        }
        #expect(try machine.nextDueTime(state) ?? now + 1 > now)
        #expect(state.digest == follower.digest)
        let (objects, collection) = (try all(ObjectRecord.self), try all(CollectionRecord.self).first)
        #expect(collection?.objectCount ?? 0 == Int64(Set(objects.filter { $0.version > 0 }.map(\.name)).count))
        let sizes = try objects.map(\.storedBytes) + all(ObjectEntryRecord.self).map(\.storedBytes)
        #expect(collection?.byteCount ?? 0 == sizes.reduce(0, +))
        #expect(Set(try all(ArrivalRecord.self).map(\.key)).isSubset(of: objects.map(\.key)))
        #expect(
            try all(BlobRecord.self).filter { $0.expiresAt == nil }.map(\.key) == objects.filter(\.isBlob).map(\.key)
        )
    }

    func all<Row: Record>(_ type: Row.Type) throws -> [Row] { try state.rows(type).scan(limit: .max) }

    /// Like `a2`, for the second version of `a`.
    var versions: [String] { get throws { try all(ObjectRecord.self).map { "\($0.name.name)\($0.version)" } } }
}

@Suite struct ObjectTests {
    private let world: ObjectWorld

    init() throws { world = try ObjectWorld() }

    @Test func `versions beyond those to keep go, and only older ones can be deleted alone`() throws {
        try world.configure(keep: 3)
        for number in 1...5 { try world.send(ObjectWorld.json("a", "\(number)")) }
        #expect(try world.versions == ["a3", "a4", "a5"])

        #expect(try world.send(DeleteObject(ObjectWorld.name("a"), version: 5)) == .invalidState)
        #expect(try world.send(DeleteObject(ObjectWorld.name("a"), version: 4)) == nil)
        #expect(try world.send(DeleteCollection("c", tenantID: defaultTenantID)) == .invalidState)
        #expect(try world.versions == ["a3", "a5"])

        try world.configure(keep: 1)
        try world.send(ObjectWorld.json("a", "6"))
        #expect(try world.versions == ["a6"])
        try world.send(DeleteObject(ObjectWorld.name("a")))
        #expect(try world.send(DeleteCollection("c", tenantID: defaultTenantID)) == nil)
    }

    @Test func `a condition holds only for the very version that it names`() throws {
        func put(_ condition: WriteCondition) throws -> Rejection.Code? {
            var command = ObjectWorld.json("a", "1")
            command.condition = condition
            return try world.send(command)
        }
        #expect(try put(.init(exists: true)) == .alreadyExists && world.all(CollectionRecord.self).isEmpty)
        #expect(try put(.init(exists: false)) == nil && put(.init(exists: false)) == .alreadyExists)
        let first = try #require(try world.all(ObjectRecord.self).first).key
        #expect(try put(.init(key: first)) == nil && put(.init(key: first)) == .alreadyExists)

        try world.send(DeleteObject(ObjectWorld.name("a")))
        #expect(try put(.init()) == nil && put(.init(key: first)) == .alreadyExists)
    }

    @Test func `a write that is repeated under its id adds nothing`() throws {
        var (command, other) = (ObjectWorld.json("a", "1"), ObjectWorld.json("a", "2"))
        (command.draft.writeID, other.draft.writeID, command.condition.exists) = ("w", "w", false)

        #expect(try world.send(command) == nil && world.send(command) == nil && world.send(other) == .invalidState)
        #expect(try world.versions == ["a1"])
    }

    @Test func `when the latest version expires, no older one comes back`() throws {
        try world.send(ObjectWorld.json("a", "1"))
        try world.configure(timeToLive: 1_000)
        for number in 0..<120 { try world.send(ObjectWorld.json(number == 0 ? "a" : "n\(number)", "2")) }
        var lasting = ObjectWorld.json("b", "1")
        lasting.timeToLive = 5_000
        try world.send(lasting)

        try world.pass(999)
        #expect(try world.versions.count == 122)
        try world.pass(1)
        #expect(try world.versions == ["b1"])
    }

    @Test func `while the date is in doubt no object expires, and other upkeep goes on`() throws {
        try world.configure(timeToLive: 1_000)
        try world.send(ObjectWorld.json("a", "1"))
        _ = try world.beginUpload()
        world.machine.mayExpire = false

        try world.pass(40 * 86_400_000)
        #expect(try world.versions == ["a1"])
        #expect(try world.all(UploadRecord.self).isEmpty)

        world.machine.mayExpire = true
        try world.pass(1)
        #expect(try world.versions == [])
    }

    @Test func `a new index takes in the objects that are there, and then nothing but JSON is taken`() throws {
        for number in 0..<120 { try world.send(ObjectWorld.json("n\(number)", #"{"a":{"b":\#(number)}}"#)) }
        try world.send(ObjectWorld.json("n0", #"{"a":{"b":0}}"#))

        try world.configure(indexes: ["x", "a.b"])

        let terms = try world.all(ObjectRecord.self).map { $0.terms[1] }
        #expect(terms == [nil] + (Array(1..<120) + [0]).map { IndexTerm.of(.int($0)) })
        #expect(try world.all(CollectionRecord.self).first?.indexedThrough == nil)
        #expect(try world.send(ObjectWorld.blob("b", upload: world.beginUpload())) == .invalidArgument)
    }

    @Test func `terms are in the order of their values`() throws {
        let long = String(repeating: "z", count: 300)
        let ordered = """
            [false, true, -1e999, -9223372036854775808, -2.5, -1, 0, 1e-9, 1, 1.5, 10, 9007199254740992,
            9007199254740993, 9223372036854775806, 9223372036854775807, 1e300, "", "10", "9", "é", "é\(long)"]
            """
        let terms = try #require(JSONParser.parse(ordered).arrayValue).compactMap(IndexTerm.of)

        #expect(
            terms.count == 21 && zip(terms, terms.dropFirst()).allSatisfy { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        )
        #expect(
            try ["1.0", "1e0", "-0"].map { try IndexTerm.of(JSONParser.parse($0)) }
                == [1, 1, 0].map { IndexTerm.of(.int($0)) }
        )
        #expect(IndexTerm.of(.string(long + "a")) != IndexTerm.of(.string(long + "b")))
    }

    @Test func `an upload that has ended commits nothing, and a blob outlives its object by its grace`() throws {
        let (lapsed, renewed) = (try world.beginUpload(), try world.beginUpload())
        try world.pass(UploadRecord.lease - 1)
        try world.send(RenewUpload(renewed))
        try world.pass(1)

        #expect(try world.send(RenewUpload(lapsed)) == .invalidState)
        #expect(try world.send(ObjectWorld.blob("a", upload: lapsed)) == .invalidState)
        #expect(try world.send(ObjectWorld.blob("a", upload: renewed)) == nil)
        try world.send(DeleteObject(ObjectWorld.name("a")))
        try world.pass(499)
        #expect(try world.all(BlobRecord.self).count == 1)
        try world.pass(1)
        #expect(try world.all(BlobRecord.self).isEmpty)
    }
}

/// One node's disk and the group's rows, while uploads, deletions, restarts and the steps of sweeps take turns.
private struct SweepWorld {
    private static let chunks = (0..<4).map { ChunkName(of: [$0]) }

    var pins = ChunkPins()
    var disk: Set<ChunkName> = []
    /// With the chunks that the node has acknowledged.
    var open: [(key: Key, chunks: Set<ChunkName>)] = []
    var blobs: [Set<ChunkName>] = []
    var collected = 0
    private var (step, counter) = (0, Int64(0))
    private var seenOpen: Set<Key> = []
    private var survey = ChunkSurvey()

    mutating func act(_ random: inout SplitMix64) {
        let place = random.next(below: max(1, open.count))
        switch random.next(below: 20) {
        case 0..<2:
            counter += 1
            open.append((Key(counter), []))
        case 2..<5 where !open.isEmpty:
            let chunk = Self.chunks[random.next(below: Self.chunks.count)]
            pins.pin(chunk, for: open[place].key)
            disk.insert(chunk)
            open[place].chunks.insert(chunk)
        case 5..<7 where !open.isEmpty: blobs.append(open.remove(at: place).chunks)
        case 7 where !open.isEmpty: open.remove(at: place)
        case 8..<11 where !blobs.isEmpty: blobs.removeFirst()
        case 11 where random.chance(30): (pins, step) = (ChunkPins(), 0)
        default: sweep()
        }
    }

    /// The next step of what the keeper does.
    mutating func sweep() {
        switch step {
        case 0: pins.beginSweep()
        case 1: seenOpen = Set(open.map(\.key))
        case 2: pins.release(allBut: seenOpen)
        case 3:
            survey = ChunkSurvey()
            for blob in blobs { survey.add(BlobRecord(chunks: ChunkName.joined(blob))) }
        default:
            for chunk in survey.garbage(among: disk) where !pins.protects(chunk) {
                disk.remove(chunk)
                collected += 1
            }
        }
        step = (step + 1) % 5
    }
}

@Suite struct ChunkTests {
    @Test func `no sweep takes a chunk that was acknowledged, and in the end all garbage goes`() {
        var collected = 0
        for seed in UInt64(0)..<100 {
            var (world, random) = (SweepWorld(), SplitMix64(seed: seed))
            for _ in 0..<400 {
                world.act(&random)
                let promised = (world.blobs + world.open.map(\.chunks)).joined()
                guard world.disk.isSuperset(of: promised) else {
                    Issue.record("a chunk was lost with seed \(seed)")
                    return
                }
            }
            collected += world.collected
            (world.open, world.blobs) = ([], [])
            for _ in 0..<10 { world.sweep() }
            #expect(world.disk.isEmpty && world.pins.isEmpty, "seed \(seed)")
        }
        #expect(collected > 500)
    }

    @Test func `a quorum is a majority of both sets of voters, and learners do not count`() {
        func nodes(_ numbers: UInt64...) -> [NodeID] { numbers.map { NodeID($0) } }
        let holders = ChunkHolders(voters: nodes(1, 2, 4), outgoing: nodes(1, 2, 3), learners: nodes(5))

        let verdicts = [nodes(1, 2), nodes(1, 3, 4), nodes(1, 4, 5), nodes(1, 3)].map { holders.isQuorum(Set($0)) }

        #expect(verdicts == [true, true, false, false] && !ChunkHolders(voters: []).isQuorum(Set(nodes(1))))
        #expect(holders.all == nodes(1, 2, 3, 4, 5))
        #expect(holders.sources(of: ChunkName(of: []), among: Set(nodes(6, 2))) == nodes(2, 6))
    }

    @Test func `nothing but a hash is the name of a chunk`() {
        let name = ChunkName(of: [])
        #expect(name.description.hasPrefix("e3b0c442") && ChunkName.list("\(name)\(name)abc") == [name, name])
        #expect(ChunkName("../" + name.description.dropFirst(3)) == nil && ChunkName("") == nil)
    }
}
