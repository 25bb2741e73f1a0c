import Basics
import ProcessEngine
import Records
import StateStore
import Testing

@Suite struct SeveralGroupsTests {
    @Test func `a deployment is answered when every group has the same definitions, however often it is sent`() throws {
        let cluster = try SeveralGroups(3)

        #expect(try cluster.deploy("service-task") == nil)
        try cluster.deliver(except: 3)
        #expect(cluster.answers.isEmpty, "group 3 does not have it")
        #expect(try cluster.outgoing(0).map(\.to) == [3])

        // The acknowledgement is lost, too; both are repeated.
        cluster.underWay = try cluster.outgoing(0) + cluster.outgoing(0)
        try cluster.deliver(except: 0)
        cluster.underWay = try cluster.outgoing(0)
        try cluster.deliver()

        #expect(cluster.answers.map(\.request) == [.client("deployment")])
        #expect(cluster.answers.first?.answer.deployment != nil)
        let keys = try cluster.groups.map {
            try $0.state.latestDefinition(processID: "service-task", tenantID: defaultTenantID)?.key
        }
        #expect(keys[0]?.group == EngineGroups.cluster)
        #expect(Set(keys).count == 1)
        #expect(try cluster.outgoing(0).isEmpty)
    }

    @Test func `a deployment reaches many groups in a wave, which one that does not answer cannot stop`() throws {
        let cluster = try SeveralGroups(40)

        _ = try cluster.deploy("service-task")
        #expect(Set(cluster.underWay.map(\.to)).count == 32)
        try cluster.deliver(except: 3)
        #expect(try cluster.outgoing(0).map(\.to) == [3] && cluster.answers.isEmpty)

        try cluster.settle()
        #expect(cluster.answers.map(\.request) == [.client("deployment")])
    }

    @Test func `a deployment that changes nothing waits for the one before`() throws {
        let cluster = try SeveralGroups(2)
        _ = try cluster.deploy("service-task")
        try cluster.deliver(except: 2)

        #expect(try cluster.deploy("service-task", key: "again") == nil)
        cluster.underWay = try cluster.outgoing(0)
        try cluster.deliver()

        #expect(cluster.answers.map(\.request) == [.client("deployment"), .client("again")])
        #expect(try cluster.deploy("service-task", key: "third")?.deployment != nil)
    }

    @Test func `a deployment is answered once without a group that is passed over, which gets it later`() throws {
        let cluster = try SeveralGroups(3)
        _ = try cluster.deploy("service-task")
        cluster.underWay.removeAll { $0.to != 1 }
        try cluster.deliver()

        try cluster.run(.scheduled(.passOver(3, through: 1)), in: 0)
        #expect(cluster.answers.isEmpty, "group 2 does not have it")
        cluster.underWay = try cluster.outgoing(0)
        try cluster.deliver(except: 3)
        #expect(cluster.answers.map(\.request) == [.client("deployment")])

        _ = try cluster.deploy("call", key: "later")
        try cluster.deliver(except: 3)
        try cluster.run(.scheduled(.passOver(3, through: 1)), in: 0)
        #expect(cluster.answers.count == 1, "the later one was not passed over")
        try cluster.run(.scheduled(.passOver(3, through: 2)), in: 0)
        #expect(cluster.answers.count == 2)
        #expect(try cluster.groups[0].state.openLinks().map { [$0.oldest, $0.link.lastPassedOver] } == [[1, 2]])

        try cluster.settle()
        #expect(cluster.answers.count == 2)
        #expect(try cluster.groups[0].state.openLinks().isEmpty)
        #expect(try cluster.create("service-task", in: 3)?.createdInstance != nil)
    }

    @Test(arguments: 1...8 as ClosedRange<Int>)
    func `a start timer fires once for each occurrence, however many groups there are`(count: Int) throws {
        var generator = SplitMix64(seed: UInt64(count))
        let cluster = try SeveralGroups(count)
        _ = try cluster.deploy("timer-start-cycle")
        for _ in 0..<20 { try cluster.deliverCarelessly(&generator) }
        try cluster.settle()

        for expected in [1, 2, 3, 3] {
            cluster.skip(milliseconds: 600_000)
            try cluster.finish()
            let counts = try cluster.groups.map { try Int(StateDump.count("process_instance", $0.state)) }
            #expect(counts.reduce(0, +) == expected)
        }
    }

    @Test(arguments: [1, 2]) func `an instance does not catch the signal that it has just thrown`(group: Int) throws {
        let model = """
            <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t">
            <process id="echo" isExecutable="true"><startEvent id="s"/>
            <intermediateThrowEvent id="t"><signalEventDefinition signalRef="go"/></intermediateThrowEvent>
            <intermediateCatchEvent id="c"><signalEventDefinition signalRef="go"/></intermediateCatchEvent>
            <sequenceFlow id="st" sourceRef="s" targetRef="t"/><sequenceFlow id="tc" sourceRef="t" targetRef="c"/>
            </process><signal id="go" name="go"/></definitions>
            """
        let cluster = try SeveralGroups(2)
        let resource = DeploymentResource(name: "echo.bpmn", content: Array(model.utf8))
        try cluster.send(.deploy(resources: [resource], tenantID: defaultTenantID), to: 0)
        try cluster.settle()

        let instance = try cluster.start("echo", in: group)
        try cluster.settle()

        #expect(try cluster.groups[group].state.processInstance(instance)?.state == .active)
    }

    @Test func `every group has instances of its own, with keys of its own`() throws {
        let cluster = try SeveralGroups(3)
        _ = try cluster.deploy("service-task")
        try cluster.deliver()

        let keys = try (1...3).map { try cluster.create("service-task", in: $0)?.createdInstance?.processInstanceKey }

        #expect(keys.map { $0?.group } == [1, 2, 3])
    }

    @Test func `one group alone has the timers that start instances, and a message starts one in its slot`() throws {
        let cluster = try SeveralGroups(2)
        _ = try cluster.deploy("timer-start-cycle", "message-start")
        try cluster.deliver()

        #expect(try cluster.groups[1].state.nextDueTime() != nil)
        #expect(try cluster.groups[2].state.nextDueTime() == nil)
        let publication = Command.publishMessage(.init(name: "order", correlationKey: "a"))
        for group in 1...2 { try cluster.send(publication, to: group) }
        #expect(try StateDump.count("process_instance", cluster.groups[1].state) == 0)
        #expect(try StateDump.count("process_instance", cluster.groups[2].state) == 1)
    }

    @Test func `a signal reaches all who wait, whichever group they and the thrower are in`() throws {
        let cluster = try SeveralGroups(3)
        _ = try cluster.deploy("signals")
        try cluster.settle()
        let waiting = try (1...3).map { try #require(try cluster.create("caught", in: $0)?.createdInstance) }
        try cluster.settle()
        func count() throws -> Int {
            var count = 0
            for group in cluster.groups { count += try Int(StateDump.count("process_instance", group.state)) }
            return count
        }
        let before = try count()

        _ = try cluster.create("thrown", in: 2, [("signal", "\"go\""), ("amount", "1")])
        try cluster.settle()

        for instance in waiting {
            let group = try #require(instance.processInstanceKey.group)
            let record = try cluster.groups[Int(group.rawValue)].state.processInstance(instance.processInstanceKey)
            #expect(record?.state == .completed, "group \(group)")
        }
        #expect(try count() == before + 2, "the signal starts one instance in all, beside the one that threw it")
    }

    @Test func `a called process is in the group of its caller`() throws {
        let cluster = try SeveralGroups(2)
        _ = try cluster.deploy("call")
        try cluster.settle()
        _ = try cluster.create("call", in: 2)
        try cluster.settle()

        let called = try cluster.groups[2].state.rows(ProcessInstanceRecord.self).scan(limit: 9)
        #expect(called.count == 2 && called.allSatisfy { $0.key.group == 2 })
        #expect(try StateDump.count("process_instance", cluster.groups[1].state) == 0)
    }
}
