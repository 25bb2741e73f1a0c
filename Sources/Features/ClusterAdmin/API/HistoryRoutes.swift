import Alarms
import Basics
import Gateway
import HTTPAPI
import JSON
import StateMachine

/// The figures of the last hours, from this node's memory.
enum HistoryRoutes {
    private static let pointLimit = 180

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/cluster/history",
            "Get the figures of the last six hours, and the last contact with each member",
            needs: .cluster(.readSystem),
            gives: FigureCharts.shape,
            note: "As this node has seen them since its start. A list has one value for each interval, oldest first",
            handler: show
        )
    ]

    @Sendable
    private static func show(_ call: Call) async throws -> Response {
        guard let recorder = call.services[FigureRecorder.self] else { throw Problem.unsupported("Keeping figures") }
        let history = recorder.history
        let end = history.slot + 1
        let width = max(1, (min(end, FigureHistory.capacity) + pointLimit - 1) / pointLimit)
        // Points begin at multiples of their width, so that a chart keeps its shape as time passes.
        let first = (max(0, end - FigureHistory.capacity) + width - 1) / width * width
        func points(_ ring: FigureRing, _ summary: FigureRing.Summary) -> [JSONValue] {
            ring.points(of: first..<end, width: width, summary).map(number)
        }
        let now = recorder.date
        let seconds = max(0, history.slot - first) * FigureHistory.slotSeconds
        let nodes = history.members.sorted { $0.key < $1.key }.map { node, member in
            MemberCharts(
                nodeID: node.rawValue,
                host: member.host,
                version: member.version,
                lastContactAt: member.lastContact,
                figures: member.resources.map { ResourceFigures($0) },
                commandsPerSecond: points(member.commands, .mean),
                lag: points(member.lag, .highest),
                memoryResidentBytes: points(member.memory, .highest),
                diskAvailableBytes: points(member.disk, .lowest)
            )
        }
        return .message(
            FigureCharts(
                startsAt: now - Int64(seconds) * 1_000,
                endsAt: now,
                intervalSeconds: width * FigureHistory.slotSeconds,
                commandsPerSecond: points(history.commands, .mean),
                responseMilliseconds: points(history.responseTime, .highest),
                openIncidents: points(history.incidents, .highest),
                nodes: nodes
            )
        )
    }

    private static func number(_ value: Double?) -> JSONValue {
        guard let value, let rounded = JSONNumber(text: "\((value * 100).rounded() / 100)") else { return .null }
        return .number(rounded)
    }
}
