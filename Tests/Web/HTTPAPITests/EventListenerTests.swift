import Basics
import Gateway
import ProcessEngine
import Testing

@testable import HTTPAPI
@testable import ProcessesFeature

/// What one client is told of changes. The stream as a whole is tried in `Tests/Web/ConsoleTests/browser`.
@Suite struct EventListenerTests {
    private static func listener(_ filter: EventListener.Filter = .init(), as access: Access? = nil) -> EventListener {
        EventListener(filter: filter, access: access, position: EventPosition(clusterID: "0123456789abcdef"))
    }

    private static func round(_ processes: [String], keys: ClosedRange<Int64> = 1...1) -> ChangeRound {
        var round = ChangeRound(group: GroupID(1), after: LogIndex(4), through: LogIndex(9))
        var changes = ProcessChanges()
        changes.add(Dictionary(uniqueKeysWithValues: keys.map { (Key($0), [.job, .task]) }))
        for id in processes { round.processes[ProcessName(tenantID: "north", processID: id)] = changes }
        return round
    }

    @Test func `only the last event of a turn has an id, so that nothing is skipped after a break`() {
        var listener = Self.listener()

        let lines = listener.hear([Self.round(["a", "b"])]).split(separator: "\n").map { $0.prefix(17) }

        let data: Substring = #"data: {"tenantId""#
        #expect(lines == ["event: change", data, "event: change", "id: 01234567.1-9", data])
    }

    @Test func `what a client is sent is bounded, however much has changed`() {
        var listener = Self.listener()

        let many = listener.hear([Self.round(["a"], keys: 1...100_000)])
        let wide = listener.hear([Self.round((0...EventListener.eventsAtOnce).map { "p\($0)" })])

        #expect(many.contains(#""hasMoreInstances":true"#) && many.utf8.count < 1_000)
        #expect(wide == "event: reset\nid: 01234567.1-9\ndata: {}\n\n")
    }

    @Test func `an instance that is asked for is found among any number`() {
        var listener = Self.listener(.init(instances: [Key(77_777)]))

        let text = listener.hear([Self.round(["a"], keys: 1...100_000)])

        #expect(text.contains(#""processInstanceKeys":["77777"],"hasMoreInstances":false"#))
        #expect(!listener.isFlooded)
    }

    @Test func `a client is flooded for as long as there are more instances than it is told of`() {
        var listener = Self.listener()

        _ = listener.hear([Self.round(["a"], keys: 1...51)])
        #expect(listener.isFlooded)
        _ = listener.hear([Self.round(["a"], keys: 1...50)])

        #expect(!listener.isFlooded)
    }

    @Test func `a round that is incomplete has every client read anew`() {
        var (listener, round) = (Self.listener(.init(processes: ["other"])), Self.round(["a"]))
        #expect(listener.hear([round]) == "")

        round.isComplete = false

        #expect(listener.hear([round]).hasPrefix("event: reset\n"))
    }

    @Test func `who may read tasks alone hears of nothing else, and only in their tenant`() {
        let grants = [Permission.process("READ_USER_TASK"): ["a"]]
        var insider = Self.listener(as: Access(subject: "ada", grants: grants, tenants: ["north"]))
        var outsider = Self.listener(as: Access(subject: "bob", grants: grants, tenants: ["south"]))

        let text = insider.hear([Self.round(["a", "b"])])

        #expect(text.contains(#""processDefinitionId":"a","kinds":["task"]"#) && !text.contains(#""b""#))
        #expect(outsider.hear([Self.round(["a", "b"])]) == "")
    }

    @Test(arguments: [
        "", "other.1-9", "01234567.1", "01234567.1--9", "01234567.999-1", "01234567.1-9223372036854775808",
    ])
    func `an id of another cluster, or of none, is not taken`(id: String) {
        #expect(EventPosition(id, clusterID: "0123456789abcdef") == nil)
    }

    @Test func `a caller has only so many streams, and gets a seat back when one ends`() throws {
        let limiter = StreamLimiter()
        var held = try (0..<StreamLimiter.limitPerCaller).map { _ in try limiter.take(for: "ada") }

        #expect(throws: Problem.self) { try limiter.take(for: "ada") }
        _ = try limiter.take(for: "bob")
        held.removeLast()

        held.append(try limiter.take(for: "ada"))
    }
}
