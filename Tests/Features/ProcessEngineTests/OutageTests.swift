import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// What the simulator's comparison with one group leaves out: groups that stay down, timers, operators and upgrades.
@Suite struct OutageTests {
    static let hour: Int64 = 3_600_000
    static let patience = EngineLimits().replyPatience

    static func catching(_ name: String) -> String {
        "<intermediateCatchEvent id=\"on-\(name)\"><messageEventDefinition messageRef=\"\(name)\"/></intermediateCatchEvent>"
    }

    static func ends(_ ids: String...) -> String { ids.map { "<endEvent id=\"\($0)\"/>" }.joined() }

    /// A job that the message `a` interrupts.
    private func withOrder(_ count: Int = 2) throws -> Groups {
        let groups = try Groups(count)
        let elements = """
            <serviceTask id="book"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements>\
            </serviceTask><boundaryEvent id="withdrawal" attachedToRef="book"><messageEventDefinition messageRef="a"/>\
            </boundaryEvent>
            """
        try groups.deploy(elements + Self.ends("booked", "withdrawn"), "start book booked", "withdrawal withdrawn")
        return groups
    }

    /// Waits for these messages, one after the other.
    private func withSequence(_ names: String...) throws -> Groups {
        let groups = try Groups()
        let path = ["start"] + names.map { "on-\($0)" } + ["end"]
        try groups.deploy(names.map(Self.catching).joined() + Self.ends("end"), path.joined(separator: " "))
        return groups
    }

    @Test(arguments: [false, true])
    func `no worker gets a job before the group of its message has answered`(isWithdrawn: Bool) throws {
        let groups = try withOrder()
        if isWithdrawn { try groups.publish("a", in: 2, lasting: Self.hour) }
        groups.down = [2]
        let (_, instance) = try groups.create(in: 1, key: 2)
        try groups.pass(Self.patience)

        #expect(try groups.activateJobs(in: 1).isEmpty)
        #expect(try groups.rows(MessageLookupRecord.self).map(\.group) == [2])
        try groups.restart()
        try groups.pass()
        #expect(try groups.activateJobs(in: 1).count == (isWithdrawn ? 0 : 1))
        #expect(groups.ends(of: instance) == (isWithdrawn ? ["withdrawn"] : []))
        try groups.expectNothingLeft()
    }

    @Test func `only the first commands wait for a group that is down, and so do their retries`() throws {
        let groups = try withOrder()
        groups.down = [2]
        let first = try groups.create(in: 1, key: 2)
        try groups.pass(Self.patience - 1)
        #expect(groups.answers[first.request] == nil)
        #expect(try groups.retry(first.request, in: 1) == .pending(awaitedInstance: nil))

        try groups.pass(1)
        let answer = try #require(groups.answers[first.request])
        #expect(answer.createdInstance?.processInstanceKey == first.instance)
        #expect(try groups.retry(first.request, in: 1) == .answered(answer))
        #expect(groups.answer(to: try groups.create(in: 1, key: 2).request) != nil)

        try groups.restart()
        try groups.pass()
        groups.down = [2]
        #expect(groups.answer(to: try groups.create(in: 1, key: 2).request) == nil)
    }

    @Test func `a waiting instance can be canceled, and leaves its message to the next`() throws {
        let groups = try Groups()
        let scope = """
            <subProcess id="scope"><startEvent id="inner"/></subProcess>\
            <boundaryEvent id="withdrawal" attachedToRef="scope"><messageEventDefinition messageRef="a"/></boundaryEvent>
            """
        try groups.deploy(scope + Self.ends("booked", "withdrawn"), "start scope booked", "withdrawal withdrawn")
        try groups.publish("a", in: 2, lasting: Self.hour)
        groups.down = [2]
        let first = try groups.create(in: 1, key: 2)

        #expect(groups.answer(to: try groups.send(.cancelInstance(first.instance), to: 1)) == .done)
        #expect(try groups.states[1].processInstance(first.instance)?.state == .terminated)
        #expect(groups.answers[first.request] != nil)
        let second = try groups.create(in: 1, key: 2)
        try groups.restart()
        try groups.pass()
        #expect([first, second].map { groups.ends(of: $0.instance) } == [[], ["withdrawn"]])
        try groups.expectNothingLeft()
    }

    @Test func `a job that is completed meanwhile does not run past the message`() throws {
        let groups = try withOrder()
        try groups.publish("a", in: 2, lasting: Self.hour)
        groups.down = [2]
        let (_, instance) = try groups.create(in: 1, key: 2)
        try groups.pass(Self.patience)
        let job = try #require(try groups.rows(JobRecord.self).first)

        let completion = try groups.send(.completeJob(job.key, variables: VariableDocument(), lease: nil), to: 1)
        #expect(groups.answers[completion] == .done)
        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == ["withdrawn"])
    }

    @Test func `a modification takes effect at once`() throws {
        let groups = try withOrder()
        groups.down = [2]
        let (_, instance) = try groups.create(in: 1, key: 2)

        let move = Command.ModifyInstance(move: [MoveInstruction(.element("book"), to: "booked")])
        #expect(groups.answer(to: try groups.send(.modifyInstance(instance, move), to: 1)) == .done)
        #expect(groups.ends(of: instance) == ["booked"])
        try groups.restart()
        try groups.pass()
        try groups.expectNothingLeft()
    }

    @Test(arguments: [false, true])
    func `a timer that is due comes after a buffered message, also in a migrated instance`(isPaid: Bool) throws {
        let groups = try Groups()
        func deploy(timer: String) throws -> Key {
            let elements = """
                <eventBasedGateway id="wait"/><intermediateCatchEvent id="\(timer)"><timerEventDefinition>\
                <timeDuration>PT1S</timeDuration></timerEventDefinition></intermediateCatchEvent>
                """
            let all = elements + Self.catching("a") + Self.ends("paid", "reminded")
            return try groups.deploy(all, "start wait on-a paid", "wait \(timer) reminded")
        }
        let target = try deploy(timer: "overdue")
        _ = try deploy(timer: "due")
        if isPaid { try groups.publish("a", in: 2, lasting: Self.hour) }
        groups.down = [2]
        let (_, instance) = try groups.create(in: 1, key: 2)
        try groups.pass(Self.patience)
        #expect(groups.ends(of: instance) == [])

        let mappings = [("wait", "wait"), ("on-a", "on-a"), ("due", "overdue")].map { MappingInstruction($0, to: $1) }
        #expect(groups.answer(to: try groups.send(.migrateInstance(instance, to: target, mappings), to: 1)) == .done)
        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == [isPaid ? "paid" : "reminded"])
        try groups.expectNothingLeft()
    }

    @Test func `messages of one key keep their order while the group of the instance is down`() throws {
        let groups = try withSequence("a", "b")
        let (_, instance) = try groups.create(in: 1, key: 2)
        groups.down = [1]
        let first = try groups.publish("a", in: 2)
        try groups.pass(Self.patience)
        let second = try groups.publish("b", in: 2)
        #expect(groups.answers[first] != nil && groups.answers[second] != nil)

        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == ["end"])
        try groups.expectNothingLeft()
    }

    @Test func `a publication is acknowledged when a third group knows the subscription that it has opened`() throws {
        let groups = try withSequence("a", "c")
        let (_, instance) = try groups.create(in: 1, key: 2, other: 3)
        groups.down = [3]
        let publication = try groups.publish("a", in: 2)
        #expect(groups.answers[publication] == nil)

        groups.down = []
        try groups.pass()
        #expect(groups.answers[publication] != nil)
        try groups.publish("c", in: 3)
        #expect(groups.ends(of: instance) == ["end"])
    }

    @Test func `a message without a time to live finds a subscription that its group has missed`() throws {
        let groups = try withSequence("a")
        groups.down = [2]
        let (_, instance) = try groups.create(in: 1, key: 2)
        try groups.pass(Self.patience)
        try groups.restart()

        try groups.publish("a", in: 2)
        try groups.pass(1)
        #expect(groups.ends(of: instance) == ["end"])
        try groups.publish("a", in: 2)
        #expect(groups.ends(of: try groups.create(in: 1, key: 2).instance) == [])
        try groups.pass(60_000)
        #expect(try groups.rows(MissedMessageRecord.self) == [])
    }

    @Test(arguments: [1, 3])
    func `a waiting instance takes a correlation for another branch`(slot: Int) throws {
        let groups = try Groups()
        let elements = "<parallelGateway id=\"fork\"/>" + Self.catching("a") + Self.catching("c")
        try groups.deploy(elements + Self.ends("one", "two"), "start fork on-c one", "fork on-a two")
        groups.down = [2]
        let (_, instance) = try groups.create(in: 1, key: 2, other: slot)
        try groups.pass(Self.patience)

        #expect(groups.answer(to: try groups.correlate("c", in: slot))?.correlation?.processInstanceKey == instance)
        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == ["one"])
        try groups.expectNothingLeft()
    }

    @Test func `the instance that has waited longest gets the message, whatever its group`() throws {
        let groups = try withSequence("a")
        let instances = try [1, 2, 3, 2].map { try groups.create(in: $0, key: 2).instance }
        for count in 1...4 {
            try groups.publish("a", in: 2)
            #expect(instances.filter { groups.ends(of: $0) == ["end"] } == Array(instances.prefix(count)))
        }
    }

    @Test func `a lookup that a recovery has lost is repeated`() throws {
        let groups = try withSequence("a")
        try groups.publish("a", in: 2, lasting: Self.hour)
        groups.down = [2]
        let (_, instance) = try groups.create(in: 1, key: 2)
        for state in groups.states { try state.begin() }
        try groups.states[1].rows(OutboxRecord.self).remove(.init(targetGroup: 2, sequence: 1))
        var link = GroupLinkRecord(group: 1)
        link.lastReceived = 1
        try groups.states[2].rows(GroupLinkRecord.self).put(link)
        let states = groups.states.enumerated().map { (GroupID(UInt32($0)), $1 as any GroupState) }
        try SlotRepair.apply(to: Dictionary(uniqueKeysWithValues: states))
        for state in groups.states { try state.commit(state.position) }

        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == ["end"])
    }

    @Test func `an endless loop of lookups is charged to its instance`() throws {
        let groups = try Groups()
        let elements = """
            <exclusiveGateway id="again"/><exclusiveGateway id="more" default="more-again"/><endEvent id="end"/>\
            <sequenceFlow id="out" sourceRef="more" targetRef="end"><conditionExpression>=key = "done"\
            </conditionExpression></sequenceFlow><scriptTask id="count"><extensionElements>\
            <zeebe:script expression="=1" resultVariable="one"/></extensionElements></scriptTask>\
            <subProcess id="scope"><startEvent id="inner"/></subProcess>\
            <boundaryEvent id="stop" attachedToRef="scope"><messageEventDefinition messageRef="a"/></boundaryEvent>
            """
        try groups.deploy(elements, "start again scope count more again")
        let (_, instance) = try groups.create(in: 1, key: 2)

        #expect(groups.results.prefix(50).allSatisfy { $0.payer == nil })
        #expect(groups.results.suffix(20).contains { $0.payer?.key == instance })
    }

    @Test func `a long loop of lookups hands out jobs on its way, and stays within its budget`() throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 30
        let groups = try Groups(2, limits: limits)
        let elements = """
            <subProcess id="each"><multiInstanceLoopCharacteristics><extensionElements>\
            <zeebe:loopCharacteristics inputCollection="=for i in 1..100 return i"/></extensionElements>\
            </multiInstanceLoopCharacteristics><startEvent id="inner"/>\
            <sequenceFlow id="in" sourceRef="inner" targetRef="book"/>\
            <serviceTask id="book"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements>\
            </serviceTask><boundaryEvent id="withdrawal" attachedToRef="book"><messageEventDefinition messageRef="a"/>\
            </boundaryEvent></subProcess>
            """
        try groups.deploy(elements, "start each")
        try groups.create(in: 1, key: 2)
        try groups.pass()

        #expect(try groups.rows(JobRecord.self).filter { $0.state == .activatable }.count == 100)
        try groups.expectNothingLeft()
        var withheld = 0
        for change in groups.events.compactMap({ $0.as(JobWithheld.self) }) {
            withheld += change.isWithheld ? 1 : -1
            #expect(withheld < 70)
        }
        #expect(groups.events.compactMap { $0.as(InputPostponed.self)?.row.jobs.count }.reduce(0, +) < 1_500)
        #expect(groups.results.suffix(100).contains { !$0.allowances.isEmpty })
    }

    @Test(arguments: [1, 3])
    func `an instance in the group of its slot waits for nothing`(count: Int) throws {
        let groups = try withOrder(count)
        let before = groups.events.count
        try groups.publish("a", in: 1, lasting: Self.hour)
        let (_, instance) = try groups.create(in: 1, key: 1)

        #expect(groups.ends(of: instance) == ["withdrawn"])
        #expect(
            !groups.events[before...].contains {
                $0.content is TransferQueued || (580...590).contains(type(of: $0.content).number)
            }
        )
    }
}
