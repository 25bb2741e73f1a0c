import JobKit
import Testing

@Suite struct DiskStampTests {
    /// - Parameter claims: a name that ends in `!` is of a running runner.
    private func verdict(claims: [String], first: [String]? = nil, seen: [String]) -> DiskStamp.Verdict {
        func stamps(_ names: [String]) -> [DiskStamp] {
            names.compactMap { DiskStamp(name: $0.filter { $0 != "!" }) }
        }
        return DiskStamp(machine: "own", runner: "r", time: 100).judge(
            zip(stamps(claims), claims).map { DiskStamp.Claim($0, isRunning: $1.hasSuffix("!")) },
            first: Set(stamps(first ?? claims)),
            seen: stamps(seen)
        )
    }

    @Test func `a restart, a move and a clean-up keep the disk`() {
        #expect(verdict(claims: [], seen: []) == .sameDisk)
        #expect(verdict(claims: ["own-r-5!", "a-r-6!"], seen: ["own-r-5", "a-r-7"]) == .sameDisk)
        #expect(verdict(claims: ["a-r-5"], seen: ["a-r-5"]) == .sameDisk)
        #expect(verdict(claims: ["a-r-1", "own-r-5"], seen: ["own-r-5"]) == .sameDisk)
        #expect(verdict(claims: ["own-r-5"], seen: []) == .sameDisk)
    }

    @Test func `a clone and an old image are copies`() {
        #expect(verdict(claims: ["a-r-6!"], seen: ["a-r-5"]) == .copy)
        #expect(verdict(claims: ["own-r-6"], seen: ["own-r-5"]) == .copy)
        // The clone has booted before its original.
        #expect(verdict(claims: ["own-r-5", "a-r-6"], seen: ["own-r-5"]) == .copy)
    }

    @Test(arguments: [[], ["a-r-5"]])
    func `the next stamp of a running runner decides`(seen: [String]) {
        #expect(verdict(claims: ["a-r-5!"], seen: seen) == .undecided)
        #expect(verdict(claims: ["a-r-6!"], first: ["a-r-5"], seen: seen) == .copy)
        #expect(verdict(claims: ["a-r-6!"], first: ["a-r-5"], seen: ["a-r-6"]) == .sameDisk)
    }
}
