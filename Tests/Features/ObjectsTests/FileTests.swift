import Basics
import StateMachine
import Testing

@testable import Objects

/// When triggers learn of files that come through a file share.
@Suite struct FileTests {
    private let world: ObjectWorld

    init() throws { world = try ObjectWorld() }

    /// Like `a1`, with a plus for a name that had no file before.
    private var announced: [String] {
        world.arrivals.map { "\($0.row.name.name)\($0.row.version)\($0.isNew ? "+" : "")" }
    }

    private func store(_ name: String, _ value: String, _ stage: StoreFile.Stage = .complete) throws {
        #expect(try world.send(StoreFile(ObjectWorld.json(name, value), stage, lockTokens: [])) == nil)
    }

    private func move(_ name: String, to other: String) throws {
        let files = FileSelection(ObjectWorld.name(name), lockTokens: [])
        #expect(try world.send(TransferFiles(files, to: ObjectWorld.name(other), isMove: true, replaces: true)) == nil)
    }

    @Test func `a file that is renamed soon is announced once, under its final name`() throws {
        try store("f/upload", "1")
        try store("kept", "1")
        try world.pass(ArrivalRecord.renameWait - 1)
        #expect(announced == [])

        try move("f/upload", to: "final")
        try world.pass(1)

        #expect(announced == ["final1+", "kept1+"])
        #expect(try world.all(ObjectEntryRecord.self).map(\.name.name) == ["f/"])
    }

    @Test func `a temporary name waits for ever, and replaces a file as its next version`() throws {
        try world.send(ObjectWorld.json("a", "1"))
        for value in ["2", "23"] { try store("a.part", value) }
        try world.pass(1_000_000)
        try move("a.part", to: "a")

        #expect(announced == ["a1+", "a2"])
        #expect(try world.versions == ["a1", "a2"])
    }

    @Test func `an empty file is announced only if no content follows`() throws {
        for name in ["marker", "quick", "slow"] { try store(name, "") }
        try world.pass(ArrivalRecord.contentWait - 1)
        try store("quick", "1")
        try store("slow", "", .begin)
        try world.pass(1_000_000)
        #expect(announced == ["marker1+", "quick1+"])

        try store("slow", "1")
        try world.pass(ArrivalRecord.renameWait)

        #expect(announced == ["marker1+", "quick1+", "slow1+"])
        #expect(try world.versions == ["marker1", "quick1", "slow1"])
    }

    @Test func `an interrupted upload is never announced, and goes when it is completed or a day old`() throws {
        for name in ["resumed", "abandoned"] { try store(name, "1", .partial) }
        try store("resumed", "12")
        #expect(try world.versions.count == 2)

        try world.pass(ObjectLimits.partialLifetime)

        #expect(announced == ["resumed1+"])
        #expect(try world.versions == ["resumed1"])
    }

    @Test func `a version beyond those to keep stays until it is announced`() throws {
        try world.configure(keep: 1)
        for value in ["1", "2"] { try store("a", value) }
        try world.pass(ArrivalRecord.renameWait)

        #expect(announced == ["a1+", "a2"])
        #expect(try world.versions == ["a2"])
    }
}
