import Basics
import ProcessEngine
import Records
import StateStore
import Testing

@Suite struct AddedGroupTests {
    private func change(_ cluster: SeveralGroups, _ step: (inout GroupCounts) -> Void) throws {
        let state = cluster.groups[0].state
        let founding = ClusterLayoutRecord(version: 0, counts: GroupCounts(founded: try state.instanceGroups().count))
        var layout = try state.clusterLayout() ?? founding
        layout.version += 1
        step(&layout.counts)
        try cluster.send(.changeLayout(layout), to: 0)
    }

    private func addGroup(_ cluster: SeveralGroups) throws {
        try change(cluster) { $0.total += 1 }
        try cluster.settle()
        try change(cluster) { $0.visible += 1 }
        try change(cluster) { $0.serving += 1 }
    }

    @Test(arguments: 1...8 as ClosedRange<UInt64>)
    func `a group that is added while deployments are on their way gets them all`(seed: UInt64) throws {
        var generator = SplitMix64(seed: seed)
        let cluster = try SeveralGroups(2, founded: 1)
        _ = try cluster.deploy("service-task", "call", key: "first")
        _ = try cluster.deploy("service-task", key: "same")
        _ = try cluster.deploy("timer-start-cycle", key: "second")

        try change(cluster) { $0.total = 2 }
        _ = try cluster.deploy("signals", key: "third")
        for _ in 0..<30 { try cluster.deliverCarelessly(&generator) }
        try cluster.settle()

        let definitions = try cluster.groups.map { try $0.state.rows(DefinitionRecord.self).scan(limit: 99) }
        #expect(definitions[0].count > 3 && Set(definitions).count == 1)
        #expect(cluster.answers.count == 4 && cluster.answers.allSatisfy { $0.answer.deployment != nil })
        #expect(try cluster.groups[2].state.nextDueTime() == nil, "timers start instances in group 1 alone")
        #expect(try cluster.create("service-task", in: 2)?.createdInstance != nil)
    }

    @Test func `an added group gets every version of the linked resources, and those that come later`() throws {
        let cluster = try SeveralGroups(2, founded: 1)
        func deploy(_ version: UInt8) throws {
            let file = DeploymentResource(name: "letter.txt", content: [version])
            try cluster.send(.deploy(resources: [file], tenantID: defaultTenantID), to: 0)
        }
        _ = try cluster.deploy("service-task")
        // More than are sent at once.
        for version in UInt8(1)...20 { try deploy(version) }

        try addGroup(cluster)
        try deploy(21)
        try cluster.settle()

        let state = cluster.groups[2].state
        let contents = try state.rows(FileVersionRecord.self).scan(limit: 99).map {
            try state.resource($0.key)?.content
        }
        #expect(contents == (UInt8(1)...21).map { [$0] })
        #expect(cluster.answers.count == 22)
    }

    @Test func `a group does not become visible before it has the definitions`() throws {
        let cluster = try SeveralGroups(2, founded: 1)
        _ = try cluster.deploy("service-task")
        try change(cluster) { $0.total = 2 }
        try cluster.deliver(except: 2)

        #expect(throws: Rejection.self) { try change(cluster) { $0.visible = 2 } }
        #expect(throws: Rejection.self) { try change(cluster) { $0.serving = 2 } }
        try cluster.settle()
        try change(cluster) { $0.visible = 2 }
    }

    @Test func `a group does not become visible without a deployment that was answered without it`() throws {
        let cluster = try SeveralGroups(2, founded: 1)
        try change(cluster) { $0.total = 2 }
        try cluster.settle()
        _ = try cluster.deploy("service-task")
        try cluster.deliver(except: 2)

        try cluster.run(.scheduled(.passOver(2, through: .max)), in: 0)

        #expect(cluster.answers.count == 1)
        #expect(throws: Rejection.self) { try change(cluster) { $0.visible = 2 } }
    }

    @Test func `of two changes of the same version the second is refused`() throws {
        let cluster = try SeveralGroups(2)
        let layouts = [1, 2].map { ClusterLayoutRecord(version: 1, counts: GroupCounts(founded: 2), content: [$0]) }

        try cluster.send(.changeLayout(layouts[0]), to: 0)

        #expect(throws: Rejection.self) { try cluster.send(.changeLayout(layouts[1]), to: 0) }
        #expect(try cluster.groups[0].state.clusterLayout() == layouts[0])
    }

    @Test func `a deletion that is on its way reaches a new group`() throws {
        let cluster = try SeveralGroups(2, founded: 1)
        _ = try cluster.deploy("service-task")
        try cluster.settle()
        let key = try #require(try cluster.groups[0].state.rows(DefinitionRecord.self).scan(limit: 1).first).key
        try cluster.send(.deleteResource(key), to: 1)

        try addGroup(cluster)

        #expect(try cluster.groups[2].state.definition(key)?.deletedAt != nil)
    }

    @Test func `a signal reaches those who wait in an added group`() throws {
        let cluster = try SeveralGroups(2, founded: 1)
        _ = try cluster.deploy("signals")
        try addGroup(cluster)
        let waiting = try #require(try cluster.create("caught", in: 2)?.createdInstance)

        _ = try cluster.create("thrown", in: 1, [("signal", "\"go\""), ("amount", "1")])
        try cluster.settle()

        #expect(try cluster.groups[2].state.processInstance(waiting.processInstanceKey)?.state == .completed)
    }

    @Test func `idempotency keys spread evenly over added groups`() {
        var counts = GroupCounts(founded: 2)
        (counts.serving, counts.visible, counts.total) = (8, 8, 8)
        var shares: [GroupID: Int] = [:]

        for key in (0..<4_000).map({ "order-\($0)" }) {
            let way = sequence(first: counts.firstHome(ofKey: key)) { counts.nextHome(ofKey: key, after: $0) }
            shares[way.max() ?? 0, default: 0] += 1
        }

        #expect(shares.count == 8 && shares.values.allSatisfy { (400...600).contains($0) }, "\(shares)")
    }
}
