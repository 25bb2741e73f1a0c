import Glibc
import Testing

@testable import HTTPAPI

/// Large bodies wait on the disk, not in memory.
@Suite struct SpoolTests {
    private let path = TestServer.newSpoolPath()
    /// Three blocks and a bit, no two alike.
    private let content = (0..<200_000).map { UInt8($0 % 251) }

    private func spool(blocks: Int) -> Spool {
        Spool(path: self.path, byteLimit: blocks * Spool.blockBytes, timeLimit: .seconds(600))
    }

    private func arrived(in budget: BodyBudget) -> IncomingBody {
        var body = IncomingBody()
        let isTaken = body.append(self.content, budget: budget)
        #expect(isTaken)
        return body
    }

    @Test func `an upload that waits in the spool takes no room, and comes back whole`() async throws {
        let (budget, spool) = (BodyBudget(byteLimit: 200_000), self.spool(blocks: 3))
        var body = self.arrived(in: budget)
        #expect(!BodyBudget.Share(of: budget).resize(to: 200_000))

        let stored = body.move(to: spool)
        let isTaken = body.append([1, 2, 3], budget: budget)
        body.moved(to: try #require(await stored?()))

        #expect(isTaken && body.bytes.count < Spool.blockBytes && BodyBudget.Share(of: budget).resize(to: 200_000))
        #expect(access(self.path, F_OK) != 0, "the file has no name, so a crash leaves nothing")
        try await body.load()
        #expect(body.bytes == self.content + [1, 2, 3])
    }

    @Test func `an upload is not brought back while memory has no room for it`() async throws {
        let budget = BodyBudget(byteLimit: 200_000)
        var body = self.arrived(in: budget)
        let stored = body.move(to: self.spool(blocks: 3))
        body.moved(to: try #require(await stored?()))
        let other = self.arrived(in: budget)

        let problem = await #expect(throws: Problem.self) { try await body.load() }

        #expect(problem?.status == 503 && other.isWhole)
    }

    @Test func `a full spool refuses, and has room again when its blocks are gone`() async throws {
        let (spool, bytes) = (self.spool(blocks: 4), self.content[...])
        var blocks = try await spool.store(bytes, countedBy: nil)

        await #expect(throws: Spool.Unavailable.self) {
            try await spool.store(bytes, countedBy: nil)
        }

        #expect(blocks.count == 4)
        blocks = []
        // The last reference to a block may be another thread's for a moment.
        for _ in 0..<10_000 where blocks.isEmpty {
            blocks = (try? await spool.store(bytes, countedBy: nil)) ?? []
        }
        #expect(blocks.count == 4)
    }

    @Test func `a spool that cannot be made refuses`() async throws {
        let spool = Spool(path: "\(self.path)/missing/spool", byteLimit: 1 << 20, timeLimit: .seconds(600))

        await #expect(throws: Spool.Unavailable.self) {
            try await spool.store(self.content[...], countedBy: nil)
        }
    }
}
