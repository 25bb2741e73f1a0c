import Alarms
import AlarmsFeature
import Basics
import CommandLineClient
import DrillsModel
import Gateway
import HTTPAPI
import JSON
import Node
import StateMachine

import struct HTTPAPI.Problem

/// The faults that a node does to itself for a drill.
enum FaultRoutes {
    private static let sendingLimit = Duration.seconds(15)
    /// Lets the drill watch the fault begin.
    private static let delay = Duration.milliseconds(250)

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/drill-faults",
            "List the faults of drills, and why this node would refuse them",
            needs: .cluster(.readSystem),
            gives: ItemList<ListedNodeFault>.shape
        ) { call in
            let host = call.services[FaultHost.self]
            return .message(
                ItemList(NodeFault.allCases.map { ListedNodeFault(fault: $0.rawValue, obstacle: $0.obstacle(host)) })
            )
        },
        Route(
            .POST,
            "/thalweg/v1/drills/{drillKey}/faults",
            "Have this node inject a fault for a running drill",
            needs: .administrator,
            takes: FaultInjection.shape,
            gives: FaultAlarm.shape,
            note: "409 without `--allow-drill-faults`, or unless the cluster can do without the node",
            handler: inject
        ),
    ]

    private static func refusal(_ reason: String) -> Problem {
        Problem(status: 409, title: "INVALID_STATE", detail: reason)
    }

    @Sendable
    private static func inject(_ call: Call) async throws -> Response {
        let key = try call.key("drillKey")
        let body = try call.message(FaultInjection.self)
        let health = try call.health()
        let (name, wanted, seconds) = (body.fault, body.nodeID, body.seconds)
        guard let fault = NodeFault(rawValue: name) else {
            let known = NodeFault.allCases.map(\.rawValue).joined(separator: ", ")
            throw Problem.invalid("'fault' must be one of \(known), not \(Problem.quoted(name))")
        }
        let picture = health.picture
        guard picture.observer.rawValue == wanted else {
            throw refusal("This is node \(picture.observer). Send the request to node \(wanted), not through a proxy")
        }
        let host = call.services[FaultHost.self]
        if let obstacle = fault.obstacle(host) { throw refusal(obstacle) }
        guard let notices = call.services[FaultNotices.self] else { throw Problem.unsupported("Drills") }
        call.note?.set(description: "\(name) of node \(wanted) for \(seconds) s")
        let home = fault == .switchOver ? try homeSites(picture) : nil
        _ = try await call.submitFurther(Command(RenewDrill(key, lease: 0, homeSites: home)))
        let alarm = health.drillAlarm(of: picture.observer)
        let answer = FaultAlarm(alarmID: alarm.id, channels: alarm.channels)
        switch fault {
        case .switchOver: return .message(answer)
        case .outside:
            _ = await notices.announce(seconds: seconds)
            return .message(answer)
        case .crash, .silence, .restart:
            if call.services[HoldService.self]?.hold.isHeld == true {
                throw refusal("Node \(wanted) is not ready: it is held")
            }
            if fault != .silence {
                do {
                    try await offload { try StartTrial.run("/proc/self/exe", seconds: StartTrial.briefSeconds) }
                } catch {
                    throw refusal("Node \(wanted): \(error)")
                }
            }
            if let obstacle = await notices.reserve(seconds: seconds) { throw refusal(obstacle) }
            return response(answer) { isSent in
                if isSent { await host?.perform(fault, seconds: seconds) }
                await notices.release(isUnused: !isSent)
            }
        }
    }

    /// Calls `then` once the response has left, and so its audit entry is written, or once it is clear that it has not.
    private static func response(_ answer: FaultAlarm, then: @escaping @Sendable (_ isSent: Bool) async -> Void)
        -> Response
    {
        let bytes = answer.json.serialized()
        let (sent, signal) = AsyncStream<Bool>.makeStream()
        Task {
            try? await Task.sleep(for: sendingLimit)
            signal.finish()
        }
        Task {
            let isSent = await sent.contains(true)
            try? await Task.sleep(for: delay)
            await then(isSent)
        }
        var response = Response(status: 200, contentType: "application/json")
        response.download = Download(byteCount: Int64(bytes.count)) { write in
            try await write(bytes)
            signal.yield(true)
        }
        return response
    }

    /// The sites that have the votes now, one a line.
    private static func homeSites(_ picture: ClusterHealth) throws(Problem) -> String {
        let sites = picture.voters.map(\.member.site)
        let all = Set(picture.nodes.map(\.member.site))
        guard !all.contains(nil), !all.isSubset(of: sites) else {
            throw refusal("A switch-over needs '--site' on every node, and a site that has only standby nodes")
        }
        return Set(sites.compactMap { $0 }).sorted().joined(separator: "\n")
    }
}
