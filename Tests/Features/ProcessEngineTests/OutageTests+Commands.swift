import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// Correlations and migrations that reach an instance while it waits for a group.
extension OutageTests {
    private static func task(_ id: String) -> String {
        "<serviceTask id=\"\(id)\"><extensionElements><zeebe:taskDefinition type=\"work\"/></extensionElements></serviceTask>"
    }

    /// One branch waits for `a`. In the other, `c` interrupts the element `book`.
    private func withBranches(book: String, isLookupFirst: Bool = false) throws -> Groups {
        let groups = try Groups()
        let elements = """
            <parallelGateway id="fork"/>\(book)\(Self.catching("a"))\
            <boundaryEvent id="withdrawal" attachedToRef="book"><messageEventDefinition messageRef="c"/></boundaryEvent>
            """
        let paths = isLookupFirst ? ["fork on-a two", "fork book booked"] : ["fork book booked", "fork on-a two"]
        let all = elements + Self.ends("booked", "withdrawn", "two")
        try groups.deploy(all, "start fork", paths[0], paths[1], "withdrawal withdrawn")
        groups.down = [2]
        return groups
    }

    @Test(arguments: [1, 3], [false, true])
    func `a correlation interrupts a task in another branch`(slot: Int, isLookupFirst: Bool) throws {
        let groups = try withBranches(book: Self.task("book"), isLookupFirst: isLookupFirst)
        let (_, instance) = try groups.create(in: 1, key: 2, other: slot)
        try groups.pass(Self.patience)

        #expect(groups.answer(to: try groups.correlate("c", in: slot))?.correlation?.processInstanceKey == instance)
        #expect(try groups.rows(JobRecord.self).map(\.state) == [.canceled])
        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == ["withdrawn"])
        try groups.expectNothingLeft()
    }

    @Test func `a correlation does not interrupt a task whose job was completed first`() throws {
        let groups = try withBranches(book: Self.task("book"))
        let (_, instance) = try groups.create(in: 1, key: 2, other: 3)
        try groups.pass(Self.patience)
        let job = try #require(try groups.rows(JobRecord.self).first)
        try groups.send(.completeJob(job.key, variables: VariableDocument(), lease: nil), to: 1)

        let correlation = try groups.correlate("c", in: 3)
        #expect(groups.answers[correlation] == nil)
        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == ["booked"])
        #expect(try #require(groups.answers[correlation]).correlation == nil)
    }

    @Test func `a correlation that interrupts a sub-process waits for the steps inside it`() throws {
        let groups = try withBranches(book: "<subProcess id=\"book\"><startEvent id=\"inner\"/></subProcess>")
        let (_, instance) = try groups.create(in: 1, key: 2, other: 3)
        try groups.pass(Self.patience)

        #expect(groups.answer(to: try groups.correlate("c", in: 3)) == nil)
        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == ["booked"])
    }

    @Test(arguments: [false, true])
    func `a correlation wins an event-based gateway only if no message is buffered for it`(isBuffered: Bool) throws {
        let groups = try Groups()
        let elements = "<parallelGateway id=\"fork\"/><eventBasedGateway id=\"wait\"/>" + Self.ends("one", "two")
        let events = Self.catching("a") + Self.catching("b") + Self.catching("c")
        try groups.deploy(elements + events, "start fork on-c", "fork wait on-a one", "wait on-b two")
        if isBuffered { try groups.publish("a", in: 1, lasting: Self.hour) }
        groups.down = [2]
        let (_, instance) = try groups.create(in: 1, key: 1, other: 2)
        try groups.pass(Self.patience)

        #expect((groups.answer(to: try groups.correlate("b", in: 1)) == nil) == isBuffered)
        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == [isBuffered ? "one" : "two"])
    }

    @Test(arguments: [false, true])
    func `a correlation ends a receive task only if no message is buffered for its boundary`(isBuffered: Bool) throws {
        let groups = try Groups()
        let elements = """
            <parallelGateway id="fork"/><receiveTask id="wait" messageRef="b"/>\
            <boundaryEvent id="stop" attachedToRef="wait"><messageEventDefinition messageRef="a"/></boundaryEvent>
            """
        let others = Self.catching("c") + Self.ends("one", "two")
        try groups.deploy(elements + others, "start fork on-c", "fork wait two", "stop one")
        if isBuffered { try groups.publish("a", in: 1, lasting: Self.hour) }
        groups.down = [2]
        let (_, instance) = try groups.create(in: 1, key: 1, other: 2)
        try groups.pass(Self.patience)

        #expect((groups.answer(to: try groups.correlate("b", in: 1)) == nil) == isBuffered)
        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == [isBuffered ? "one" : "two"])
    }

    @Test func `a correlation does not end a subscription whose group has not answered`() throws {
        let groups = try Groups()
        let elements = "<eventBasedGateway id=\"wait\"/>" + Self.catching("a") + Self.catching("c")
        try groups.deploy(elements + Self.ends("one", "two"), "start wait on-a one", "wait on-c two")
        try groups.publish("a", in: 2, lasting: Self.hour)
        groups.down = [2]
        let (_, instance) = try groups.create(in: 1, key: 2, other: 1)
        try groups.pass(Self.patience)

        #expect(groups.answer(to: try groups.correlate("c", in: 1)) == nil)
        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == ["one"])
    }

    @Test(arguments: [false, true])
    func `an instance is migrated at the start of a sub-process, and still gets its message`(isWithdrawn: Bool) throws {
        let groups = try Groups()
        func deploy(task: String, after others: String) throws -> Key {
            let elements = """
                \(others)<subProcess id="scope"><startEvent id="to-\(task)"/>\(Self.task(task))\
                <sequenceFlow id="in" sourceRef="to-\(task)" targetRef="\(task)"/></subProcess>\
                <boundaryEvent id="stop" attachedToRef="scope"><messageEventDefinition messageRef="a"/></boundaryEvent>
                """
            return try groups.deploy(elements + Self.ends("withdrawn"), "start scope", "stop withdrawn")
        }
        let target = try deploy(task: "reserve", after: Self.ends("unused", "spare"))
        _ = try deploy(task: "book", after: "")
        if isWithdrawn { try groups.publish("a", in: 2, lasting: Self.hour) }
        groups.down = [2]
        let (_, instance) = try groups.create(in: 1, key: 2)
        try groups.pass(Self.patience)

        #expect(try groups.migrate(instance, to: target, keeping: "scope", "stop") == .done)
        #expect(try groups.rows(JobRecord.self).isEmpty)
        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == (isWithdrawn ? ["withdrawn"] : []))
        #expect(try groups.activateJobs(in: 1).count == (isWithdrawn ? 0 : 1))
        if !isWithdrawn { #expect(try groups.rows(JobRecord.self).map(\.elementID) == ["reserve"]) }
        try groups.expectNothingLeft()
    }

    @Test func `a token that waits on a flow to a join is migrated only with that flow`() throws {
        let groups = try Groups()
        let elements =
            ["fork", "pass", "join"].map { "<parallelGateway id=\"\($0)\"/>" }.joined() + Self.catching("a")
            + Self.ends("end")
        let target = try groups.deploy(
            Self.ends("unused") + elements,
            "join end",
            "fork pass join",
            "start fork on-a join"
        )
        try groups.deploy(elements, "start fork on-a join end", "fork pass join")
        try groups.publish("a", in: 2, lasting: Self.hour)
        groups.down = [2]
        let (_, instance) = try groups.create(in: 1, key: 2)
        try groups.pass(Self.patience)

        let noJoin = #expect(throws: Rejection.self) { try groups.migrate(instance, to: target, keeping: "on-a") }
        #expect(noJoin?.reason.contains("Map it too, or try again when that group has answered") == true)
        let noFlow = #expect(throws: Rejection.self) {
            try groups.migrate(instance, to: target, keeping: "on-a", "join")
        }
        #expect(noFlow?.reason.contains("'pass-join'") == true)
        #expect(try groups.migrate(instance, to: target, keeping: "on-a", "join", "pass-join") == .done)
        try groups.restart()
        try groups.pass()
        #expect(groups.ends(of: instance) == ["end"])
        try groups.expectNothingLeft()
    }
}
