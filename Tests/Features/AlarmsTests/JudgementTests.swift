import Alarms
import Basics
import Gateway
import Testing

@Suite struct JudgementTests {
    private let world = HealthWorld()

    private func facts(on node: UInt64 = 2, connected: [Bool] = [true, true, true], leader: UInt64? = 1)
        -> Judgement.Facts
    {
        var group = GroupStatus(group: 0, isLeader: false, isHealthy: true, term: 1, commitIndex: 1, appliedIndex: 1)
        group.leader = leader
        let members = connected.enumerated().map {
            MemberStatus(node: UInt64($0 + 1), address: "h:1", role: "voter", isConnected: $1)
        }
        let status = ClusterStatus(clusterID: "c", nodeID: node, host: "h", port: 1, version: "1", groups: [group])
        var facts = Judgement.Facts(status: status, members: members)
        facts.health = world[Int(node)].monitor.verdict
        return facts
    }

    private var verdicts: [Judgement.Verdict] { (1...3).map { Judgement(facts(on: $0)).verdict } }
    private var standstills: [String?] { (1...3).map { world[$0].monitor.verdict.standstill } }

    private func fillDisk(of node: Int, _ isFull: Bool = true, storesEntries: Bool = false) {
        world[node].facts.disk = (available: isFull ? 0 : 1 << 39, total: 1 << 40)
        world[node].facts.isRefusingCommands = isFull
        world[node].facts.isReplicationPaused = isFull && !storesEntries
        world.run(seconds: 1)
    }

    @Test(
        arguments: [
            ([true, true, true], 1, nil, .healthy, ""),
            ([true, true, false], 1, nil, .degraded, "the loss of one more stops the cluster"),
            ([true, true, false], nil, nil, .unhealthy, "group 0 has no leader"),
            ([true, false, false], 1, nil, .unhealthy, "no quorum: 1 of 3 voters"),
            ([true, true, true], 1, "the disk is full", .unhealthy, "takes no commands: the disk is full"),
            ([true, true], 1, nil, .degraded, "two voters tolerate no failure, just like one"),
        ] as [([Bool], UInt64?, String?, Judgement.Verdict, String)]
    )
    func `the verdict follows from members and groups`(
        _ connected: [Bool],
        _ leader: UInt64?,
        _ notReady: String?,
        _ verdict: Judgement.Verdict,
        _ finding: String
    ) {
        var facts = facts(connected: connected, leader: leader)
        facts.notReadyReason = notReady

        let judgement = Judgement(facts)

        #expect(judgement.verdict == verdict)
        #expect(judgement.findings.first?.text.contains(finding) ?? finding.isEmpty, "\(judgement.findings)")
        #expect(verdict != .unhealthy || !judgement.findings.contains { $0.text.contains("one more") })
    }

    @Test(arguments: [nil, "learner", "joining", "voter", "leaving"] as [String?])
    func `a group with fewer than three voters degrades a cluster that has three`(_ third: String?) {
        var facts = facts()
        for place in 0..<3 { facts.members[place].replicas = [1: "voter", 2: "voter"] }
        facts.members[2].replicas?[2] = third

        let findings = Judgement(facts).findings

        let text = "group 2 has too few voters to survive the loss of a node; see: thalweg cluster plan"
        #expect(findings.map(\.text) == (third == "voter" || third == "leaving" ? [] : [text]))
        // Drills pass over findings about `voters`.
        #expect(findings.allSatisfy { $0.verdict == .degraded && $0.subject == .members })
    }

    @Test func `lag, a hold and a wrong clock degrade, and the clock is blamed on the odd node`() {
        var facts = facts()
        (facts.lagReason, facts.hold) = ("node 2 is behind", "it is a trial")
        for place in [0, 2] { facts.members[place].clockOffsetMilliseconds = -900 }

        let judgement = Judgement(facts)

        #expect(judgement.verdict == .degraded)
        #expect(
            judgement.findings.map(\.text) == [
                "it is a trial", "node 2 is behind", "the clock of node 2 is 900 ms off; it may not lead",
            ]
        )
    }

    @Test func `one full disk degrades, and two are unhealthy on every node until there is space`() {
        fillDisk(of: 2)
        #expect(verdicts == [.degraded, .degraded, .degraded] && standstills == [nil, nil, nil])

        fillDisk(of: 3)
        let reason =
            "nothing can be committed in group 0: the disk is nearly full on node 2 and node 3; free some space"
        #expect(verdicts == [.unhealthy, .unhealthy, .unhealthy] && standstills == [reason, reason, reason])
        let judgement = Judgement(facts())
        #expect(!judgement.isHealthy(judgement.facts.status.groups[0], on: 1, isLeader: true))

        for node in [2, 3] { fillDisk(of: node, false) }
        #expect(verdicts == [.healthy, .healthy, .healthy])
    }

    @Test func `a dead man's switch gets no pings while nothing can be committed`() {
        let world = HealthWorld(routes: [AlarmRoute(channel: "ping", audience: .deadMan)])
        for node in [2, 3] {
            world[node].facts.disk = (available: 0, total: 1 << 40)
            (world[node].facts.isRefusingCommands, world[node].facts.isReplicationPaused) = (true, true)
        }
        world.run(seconds: 10, tick: 250)
        let before = world.told("ping").count

        world.run(seconds: 200, tick: 1_000)

        #expect(world.told("ping").count == before)
    }

    @Test func `a full disk and a lost node leave no majority`() {
        fillDisk(of: 2)
        world[3].condition = .crashed

        world.run(seconds: 3)

        #expect(standstills.prefix(2).allSatisfy { $0?.contains("nearly full on node 2;") == true })
    }

    @Test func `disks that still store entries stop the cluster only if none has room to lead`() {
        for node in [2, 3] { fillDisk(of: node, storesEntries: true) }
        #expect(verdicts == [.degraded, .degraded, .degraded])

        fillDisk(of: 1, storesEntries: true)
        #expect(verdicts == [.unhealthy, .unhealthy, .unhealthy])
    }

    @Test(arguments: [false, true])
    func `entries or disks that wait are a standstill after five seconds without a commit`(hasHangingDisks: Bool) {
        world[1].isApplying = false
        for node in [2, 3] {
            // Without a hang, they go on acknowledging entries that the leader does not commit.
            world[node].isApplying = !hasHangingDisks
            world[node].facts.openProbe = hasHangingDisks ? 1 : nil
        }

        world.run(seconds: 4)
        #expect(standstills == [nil, nil, nil])
        world.run(seconds: 5)
        #expect(verdicts == [.unhealthy, .unhealthy, .unhealthy])

        world[1].isApplying = true
        world.run(seconds: 1)
        #expect(standstills == [nil, nil, nil])
    }

    @Test func `an idle cluster is healthy`() {
        for node in 1...3 { world[node].isApplying = false }

        world.run(seconds: 20)

        #expect(verdicts == [.healthy, .healthy, .healthy])
    }
}
