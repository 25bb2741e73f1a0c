import Basics
import ProcessEngine
import Records
import Testing

/// Each message is handled once, whatever happens to the id of its process.
@Suite struct ProcessIDTests {
    private static let hour: Int64 = 3_600_000
    private static let work = """
        <serviceTask id="work"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements></serviceTask>
        """

    /// A process with a job for each message `a`, all of which have one correlation key.
    private struct Ledger {
        let groups: Groups
        /// Whether an instance waits for the next message, instead of ending.
        let collects: Bool
        private var slotGroup: Int { groups.states.count - 1 }

        @discardableResult
        func deploy(_ id: String, isStarted: Bool = true, retiring: [String] = []) throws -> Key {
            let event = "<messageEventDefinition messageRef=\"a\"/>"
            let loop = """
                <intermediateCatchEvent id="more">\(event)</intermediateCatchEvent>\
                <sequenceFlow id="g" sourceRef="work" targetRef="more"/>\
                <sequenceFlow id="h" sourceRef="more" targetRef="work"/>
                """
            let text = """
                <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" \
                xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">\
                <process id="\(id)" isExecutable="true"><startEvent id="start">\(isStarted ? event : "")</startEvent>\
                \(ProcessIDTests.work)<sequenceFlow id="f" sourceRef="start" targetRef="work"/>\(collects ? loop : "")\
                </process><message id="a" name="a"><extensionElements>\
                <zeebe:subscription correlationKey="=&quot;\(try groups.key(in: slotGroup))&quot;"/>\
                </extensionElements></message></definitions>
                """
            let resource = DeploymentResource(name: "\(id).bpmn", content: Array(text.utf8))
            try groups.send(.deploy(resources: [resource], tenantID: defaultTenantID, retiring: retiring), to: 0)
            return try #require(groups.events.compactMap { $0.as(DefinitionAdded.self) }.last).row.key
        }

        func publish() throws { try groups.publish("a", in: slotGroup, lasting: ProcessIDTests.hour) }

        func migrate(to definition: Key) throws {
            let mappings = (collects ? ["work", "more"] : ["work"]).map { MappingInstruction($0, to: $0) }
            for instance in try groups.rows(ProcessInstanceRecord.self) where instance.state == .active {
                try groups.send(.migrateInstance(instance.key, to: definition, mappings), to: slotGroup)
            }
        }

        /// - Returns: how many jobs there were.
        @discardableResult
        func work() throws -> Int {
            let jobs = try groups.activateJobs(in: slotGroup)
            for job in jobs { try groups.send(.completeJob(job.key, variables: .init(), lease: nil), to: slotGroup) }
            return jobs.count
        }
    }

    private func taken(in groups: Groups) -> [Key] {
        groups.events.compactMap { $0.as(SubscriptionCorrelated.self)?.row.messageKey }
    }

    private func published(in groups: Groups) -> [Key] {
        groups.events.compactMap { $0.as(MessagePublished.self)?.row.key }
    }

    /// `p` publishes, `w` works, `m` migrates to a process without a start event, and a digit renames to that id.
    @Test(arguments: ["ppp1p", "ppwp1pw2p0p", "ppwmp", "ppmp1pwmp0", "p1pmp2w1p"], [false, true])
    func `messages are taken once and in order, one at a time`(course: String, collects: Bool) throws {
        let ledger = Ledger(groups: try Groups(2), collects: collects)
        let twin = try ledger.deploy("twin", isStarted: false)
        var id = "id0"
        try ledger.deploy(id)
        var mostJobs = 0
        for step in course {
            switch step {
            case "p": try ledger.publish()
            case "w": mostJobs = max(mostJobs, try ledger.work())
            case "m": try ledger.migrate(to: twin)
            default: try ledger.deploy("id\(step)", retiring: [exchange(&id, with: "id\(step)")])
            }
        }
        for _ in course { mostJobs = max(mostJobs, try ledger.work()) }

        #expect(taken(in: ledger.groups) == published(in: ledger.groups))
        #expect(mostJobs == 1)
    }

    @Test func `a process that returns beside its successor gets messages of its own`() throws {
        let ledger = Ledger(groups: try Groups(2), collects: false)
        try ledger.deploy("old")
        try ledger.deploy("new", retiring: ["old"])
        try ledger.deploy("old")
        try ledger.publish()
        try ledger.publish()

        let jobs = try (0..<3).map { _ in try ledger.work() }
        #expect(jobs == [2, 2, 0])
    }

    @Test(arguments: [1, 2])
    func `a migrated instance and later ones skip what it has taken`(slotGroup: Int) throws {
        let groups = try Groups(2)
        let ledger = Ledger(groups: groups, collects: true)
        let target = try ledger.deploy("twin", isStarted: false)
        try groups.deploy(Self.work + OutageTests.catching("a"), "start on-a work on-a")
        func payAndWork() throws {
            try groups.publish("a", in: slotGroup, lasting: Self.hour)
            for job in try groups.activateJobs(in: 1) {
                try groups.send(.completeJob(job.key, variables: .init(), lease: nil), to: 1)
            }
        }
        let (_, instance) = try groups.create(in: 1, key: slotGroup)
        try payAndWork()
        try groups.send(.migrateInstance(instance, to: target, [MappingInstruction("on-a", to: "more")]), to: 1)
        try payAndWork()
        try groups.send(.cancelInstance(instance), to: 1)
        try groups.create(in: 1, key: slotGroup)

        #expect(taken(in: groups) == published(in: groups))
        try groups.expectNothingLeft()
    }

    @Test(arguments: [1, 3])
    func `a migrated instance does not get a message from the queues of both its processes`(group: Int) throws {
        let groups = try Groups(3)
        func work(in group: Int) throws {
            for job in try groups.activateJobs(in: group) {
                try groups.send(.completeJob(job.key, variables: .init(), lease: nil), to: group)
            }
        }
        let target = try Ledger(groups: groups, collects: true).deploy("twin", isStarted: false)
        try groups.deploy(Self.work + OutageTests.catching("a"), "start on-a work on-a")
        try groups.send(.createInstance(.init(definition: .key(target), businessID: try groups.key(in: 2))), to: 2)
        let other = try #require(groups.events.compactMap { $0.as(InstanceCreated.self) }.last).row.key
        try work(in: 2)
        let (_, instance) = try groups.create(in: group, key: 3)

        groups.down = [2]
        try groups.publish("a", in: 3, lasting: Self.hour)
        try work(in: group)
        try groups.send(.migrateInstance(instance, to: target, [MappingInstruction("on-a", to: "more")]), to: group)
        try groups.send(.cancelInstance(other), to: 2)
        try groups.restart()
        try groups.pass(OutageTests.patience)

        #expect(taken(in: groups) == published(in: groups))
        try groups.expectNothingLeft()
    }

    @Test(arguments: [1, 2])
    func `a modification does not run past a buffered message`(slotGroup: Int) throws {
        let groups = try Groups(2)
        let booking = """
            <subProcess id="booking"><startEvent id="in"/></subProcess>\
            <boundaryEvent id="withdrawal" attachedToRef="booking"><messageEventDefinition messageRef="a"/>\
            </boundaryEvent><endEvent id="booked"/><endEvent id="withdrawn"/>
            """
        try groups.deploy(Self.work + booking, "start work booking booked", "withdrawal withdrawn")
        let (_, instance) = try groups.create(in: 1, key: slotGroup)
        try groups.publish("a", in: slotGroup, lasting: Self.hour)

        let move = Command.ModifyInstance(move: [MoveInstruction(.element("work"), to: "booking")])
        try groups.send(.modifyInstance(instance, move), to: 1)

        #expect(groups.ends(of: instance) == ["withdrawn"])
        try groups.expectNothingLeft()
    }
}
