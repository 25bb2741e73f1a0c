import Basics
import ProcessEngine
import ReplicaCore
import StateStore
import Testing

/// Long lists of buffered messages and of subscriptions cost no more per item than short ones.
@Suite struct MessageCostTests {
    private static let message = #"<messageEventDefinition messageRef="m"/>"#

    private static func model(_ inside: String, id: String = "p") -> String {
        let message = """
            <message id="m" name="m"><extensionElements><zeebe:subscription correlationKey="=&quot;k&quot;"/>\
            </extensionElements></message>
            """
        return ReplicaHarness.model(inside).replacing(#"<process id="p""#, with: message + #"<process id="\#(id)""#)
    }

    private static let once = """
        <intermediateCatchEvent id="c">\(message)</intermediateCatchEvent>\
        <sequenceFlow id="a" sourceRef="s" targetRef="c"/>
        """
    private static let loop = once + #"<sequenceFlow id="b" sourceRef="c" targetRef="c"/>"#
    private static let boundary = """
        <userTask id="u"><extensionElements><zeebe:userTask/></extensionElements></userTask><endEvent id="e"/>\
        <boundaryEvent id="c" attachedToRef="u" cancelActivity="false">\(message)</boundaryEvent>\
        <sequenceFlow id="a" sourceRef="s" targetRef="u"/><sequenceFlow id="b" sourceRef="c" targetRef="e"/>
        """

    private func repeatedly(_ count: Int, _ command: Command, _ harness: ReplicaHarness) throws {
        try harness.step((0..<count).map { _ in harness.submission(harness.newRequest(), command) })
        for _ in 0..<20 { try harness.pass(milliseconds: 1_000) }
    }

    private func publish(_ count: Int, timeToLive: Int64 = 3_600_000, _ harness: ReplicaHarness) throws {
        let command = Command.publishMessage(.init(name: "m", correlationKey: "k", timeToLiveMilliseconds: timeToLive))
        try repeatedly(count, command, harness)
    }

    private func start(_ count: Int, of id: String = "p", _ harness: ReplicaHarness) throws {
        try repeatedly(count, .createInstance(.init(definition: .processID(id, version: nil))), harness)
    }

    private func correlated(_ harness: ReplicaHarness) throws -> Int {
        try harness.state.messages(
            name: "m",
            correlationKey: "k",
            tenantID: defaultTenantID,
            after: Key(0),
            limit: .max
        )
        .count { $0.isCorrelated(to: "p") }
    }

    private func waiting(_ harness: ReplicaHarness) throws -> [String] {
        try harness.state.subscriptions(
            messageName: "m",
            correlationKey: "k",
            tenantID: defaultTenantID,
            after: Key(0),
            limit: .max
        ).map(\.processID)
    }

    @Test(arguments: [(loop, 1), (once, 400)])
    func `taking a message does not read those that were taken before`(model: String, instances: Int) throws {
        let harness = try ReplicaHarness()
        try harness.define(Self.model(model))
        try publish(400, harness)
        let before = harness.state.scannedRows

        try start(instances, harness)

        #expect(harness.state.scannedRows - before < 400 * 20)
        #expect(try correlated(harness) == 400)
    }

    @Test func `publishing does not read all subscriptions of the key, and reaches each process once`() throws {
        let harness = try ReplicaHarness()
        for (number, id) in ["p", "q"].enumerated() {
            try harness.define(Self.model(Self.once, id: id), processID: id, sequence: Int64(number + 1))
            try start(200, of: id, harness)
        }
        let before = harness.state.scannedRows

        try publish(199, timeToLive: 0, harness)

        #expect(harness.state.scannedRows - before < 400 * 20)
        #expect(try waiting(harness) == ["p", "q"])
    }

    @Test(arguments: [loop, boundary])
    func `consuming buffered messages is not taken for an endless loop`(model: String) throws {
        var limits = ReplicaLimits()
        (limits.instanceBurst, limits.instanceWorkPerSecond, limits.instanceWorkInAll) = (100, 1, 100)
        let harness = try ReplicaHarness(limits: limits)
        try harness.define(Self.model(model))
        try publish(1_200, harness)

        try start(1, harness)

        #expect(try correlated(harness) == 1_200)
        #expect(try harness.state.quarantines(limit: 1).isEmpty)
        #expect(try harness.state.continuations(after: Key(0), limit: 1).isEmpty)
    }

    @Test func `a loop that goes on without messages is still quarantined`() throws {
        var limits = ReplicaLimits()
        (limits.instanceBurst, limits.instanceWorkInAll) = (2_000, 2_000)
        let harness = try ReplicaHarness(limits: limits)
        let endless = """
            <task id="t"/><sequenceFlow id="b" sourceRef="c" targetRef="t"/>\
            <sequenceFlow id="d" sourceRef="t" targetRef="w"/><intermediateCatchEvent id="w"><timerEventDefinition>\
            <timeDuration>PT0S</timeDuration></timerEventDefinition></intermediateCatchEvent>\
            <sequenceFlow id="f" sourceRef="w" targetRef="t"/>
            """
        try harness.define(Self.model(Self.once + endless))
        try publish(20, harness)

        try start(1, harness)

        #expect(try harness.state.quarantines(limit: 2).count == 1)
    }
}
