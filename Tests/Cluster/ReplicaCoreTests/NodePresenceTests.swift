import Basics
import ReplicaCore
import Testing

@Suite struct NodePresenceTests {
    private let peer = NodeID(2)

    private func text(_ news: [ReplicaInput]) -> [String] {
        news.map { input -> String in
            switch input {
            case .peerSilent(let node, let ticks): "\(node.rawValue) silent for \(ticks)"
            case .peerHeard(let node): "\(node.rawValue) heard"
            default: "something else"
            }
        }
    }

    private func tick(_ presence: inout NodePresence, from first: Int64, through last: Int64) -> [String] {
        var news: [ReplicaInput] = []
        for time in stride(from: first, through: last, by: 50) {
            news += presence.tick(others: [peer], now: WallTime(time)).news
        }
        return text(news)
    }

    @Test func `silence and its end are each said once, and to replicas that start in between`() {
        var presence = NodePresence(tick: 50)

        let early = tick(&presence, from: 0, through: 350)
        let late = tick(&presence, from: 400, through: 2_000)
        let reminders = text(presence.reminders)
        let back = text(presence.heard(peer, now: 2_000) + presence.heard(peer, now: 2_100))

        #expect(early.isEmpty)
        #expect(late == ["2 silent for 8"])
        #expect(reminders == ["2 silent for 0"])
        #expect(back == ["2 heard"])
    }

    @Test func `a node whose connection ends is silent at once, however soon it is back`() {
        var presence = NodePresence(tick: 50)

        var news = presence.heard(peer, now: 0)
        news += presence.disconnected(peer)
        news += presence.heard(peer, now: 10)

        #expect(text(news) == ["2 silent for 0", "2 heard"])
    }

    @Test func `a node that did not run takes nobody for silent`() {
        var presence = NodePresence(tick: 50)

        let before = tick(&presence, from: 0, through: 100)
        let after = tick(&presence, from: 5_000, through: 5_350)

        #expect(before.isEmpty && after.isEmpty)
    }

    @Test func `signs leave with every other tick, and losses are told once a tick`() {
        var presence = NodePresence(tick: 50)
        var (signs, losses): ([Bool], [Bool]) = ([], [])

        for time in [0, 51, 99, 150] as [WallTime] { signs.append(presence.tick(others: [], now: time).isSignDue) }
        for time in [0, 1, 49, 50] as [WallTime] { losses.append(presence.noteLoss(to: peer, now: time)) }

        #expect(signs == [true, false, true, false])
        #expect(losses == [true, false, false, true])
    }
}
