import Alarms
import Basics
import Gateway
import HTTPAPI
import JSON
import StateMachine

/// The figures of the last hours, from this node's memory.
enum HistoryRoutes {
    private static let pointLimit = 180
    private static let series: Shape = [Shape.plain(JSONValue(members: ["type": .string("number")])).orNull]
    private static let member: Shape = [
        "nodeId": .integer, "host version": .text.orNull, "lastContactAt": .date.orNull,
        "figures?": NodeRoutes.figuresShape, "commandsPerSecond lag memoryResidentBytes diskAvailableBytes": series,
    ]

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/cluster/history",
            "Get the figures of the last six hours, and the last contact with each member",
            needs: .cluster(.readSystem),
            gives: [
                "startsAt endsAt": .date, "intervalSeconds": .integer,
                "commandsPerSecond responseMilliseconds openIncidents": series, "nodes": [member],
            ],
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
        func points(_ ring: FigureRing, _ summary: FigureRing.Summary) -> JSONValue {
            .array(ring.points(of: first..<end, width: width, summary).map(number))
        }
        let now = recorder.date
        let seconds = max(0, history.slot - first) * FigureHistory.slotSeconds
        return .object { writer in
            writer.member("startsAt", DateTime.text(now - Int64(seconds) * 1_000))
            writer.member("endsAt", DateTime.text(now))
            writer.member("intervalSeconds", width * FigureHistory.slotSeconds)
            writer.member("commandsPerSecond", points(history.commands, .mean))
            writer.member("responseMilliseconds", points(history.responseTime, .highest))
            writer.member("openIncidents", points(history.incidents, .highest))
            writer.objects("nodes", history.members.sorted { $0.key < $1.key }) { writer, entry in
                let (node, member) = entry
                writer.member("nodeId", node.rawValue)
                writer.optionalMember("host", member.host)
                writer.optionalMember("version", member.version)
                writer.optionalMember("lastContactAt", member.lastContact.map { DateTime.text($0) })
                if let resources = member.resources {
                    writer.key("figures")
                    writer.beginObject()
                    NodeRoutes.write(resources, to: &writer)
                    writer.endObject()
                }
                writer.member("commandsPerSecond", points(member.commands, .mean))
                writer.member("lag", points(member.lag, .highest))
                writer.member("memoryResidentBytes", points(member.memory, .highest))
                writer.member("diskAvailableBytes", points(member.disk, .lowest))
            }
        }
    }

    private static func number(_ value: Double?) -> JSONValue {
        guard let value, let rounded = JSONNumber(text: "\((value * 100).rounded() / 100)") else { return .null }
        return .number(rounded)
    }
}
