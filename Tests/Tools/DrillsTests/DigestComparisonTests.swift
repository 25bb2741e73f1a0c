import Testing

@testable import Drills

@Suite struct DigestComparisonTests {
    private func node(applied: Int64, _ digest: String, at entry: Int64) -> NodeView {
        let group = NodeView.Group(
            group: 1,
            role: .follower,
            term: 1,
            appliedIndex: applied,
            digest: digest,
            digestIndex: entry
        )
        return NodeView(nodeID: 1, groups: [group], isReachable: true)
    }

    @Test func `digests agree only at one entry that is as recent as the first look`() {
        var comparison = DigestComparison()
        let looks = [
            [self.node(applied: 9, "aa", at: 7), self.node(applied: 8, "aa", at: 7)],
            [self.node(applied: 12, "bb", at: 10), self.node(applied: 12, "bb", at: 12)],
            [self.node(applied: 14, "bb", at: 12), self.node(applied: 13, "bb", at: 12)],
        ]

        let verdicts = looks.map { comparison.update(at: $0) }

        #expect(verdicts == [false, false, true])
    }

    @Test func `different digests of one entry are told with that entry`() {
        var comparison = DigestComparison()

        let agrees = comparison.update(at: [self.node(applied: 9, "aa", at: 9), self.node(applied: 9, "bb", at: 9)])

        #expect(!agrees)
        #expect(comparison.digests == ["aa at entry 9", "bb at entry 9"])
    }
}
