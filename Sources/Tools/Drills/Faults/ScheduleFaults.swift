import Foundation
import Glibc
import JSON
import ProcessKit
import Synchronization

/// When a node is killed, in seconds after the instant of the schedules: each strike takes the next.
final class KillMoments: Sendable {
    private static let all = [0.02, -0.05, 0, 0.2]
    private let strikes = Atomic(0)

    func next() -> Double { Self.all[self.strikes.add(1, ordering: .relaxed).oldValue % Self.all.count] }
}

extension FaultInjector {
    private static let scheduleCount = 1_000
    private static let day = 86_400.0

    /// Kills a node around the second at which many schedules are due. Each must start one instance for it.
    func killAtFire(_ plan: FaultPlan, _ targets: [Int], _ record: inout FaultRecord) throws {
        var client = self.patientClient()
        _ = client.settle(.deployment("scheduled.bpmn", LoadModels.scheduled)) { self.isAborted.value }
        let instant = try self.saveSchedules()
        self.last(instant - 1 - Self.wallSeconds)
        var targets = targets
        // Saving the schedules takes long enough for leadership to change on a busy machine.
        if plan.target == .leader {
            let leader = try self.leader()
            targets = [leader]
            (record.target, record.nodes) = ("node \(leader + 1) (leader)", targets)
        }
        self.last(instant + self.killMoments.next() - Self.wallSeconds)
        let shift = Self.wallSeconds - instant
        try self.killAtOnce(targets, &record)
        // A node that starts, and searches, would take the processors from what is measured.
        self.last(plan.lasting)
        try self.bringBack(targets, &record)
        let reader = SearchReader(address: self.cluster.addresses[targets.first ?? 0])
        var starts = ScheduledStarts(instances: [], instant: instant.truncatingRemainder(dividingBy: Self.day))
        let filter = ["processDefinitionId": JSONValue.string(LoadModels.scheduledProcess)]
        _ = waitFor(seconds: Self.returnLimit, every: 0.5) { () -> Bool? in
            starts.instances = (try? reader.all("process-instances", filter: filter, sort: "processInstanceKey")) ?? []
            return starts.delays.count >= Self.scheduleCount || self.isAborted.value ? true : nil
        }
        try self.sendForEachSchedule { HTTPRequest(method: "DELETE", path: $0) }
        let delays = Distribution(starts.delays)
        record.prove(
            "killed \(Figures.milliseconds(abs(shift))) \(shift < 0 ? "before" : "after") the instant: "
                + "\(starts.delays.count) runs of \(Self.scheduleCount) schedules",
            starts.delays.count == Self.scheduleCount
        )
        record.prove(
            "of \(starts.instances.count) runs so far, \(starts.repeated) have an id twice",
            starts.repeated == 0
        )
        let (median, worst) = (delays.median ?? .infinity, delays.quantile(0.99) ?? .infinity)
        record.prove(
            "start delay p50 \(Figures.milliseconds(median)), p99 \(Figures.milliseconds(worst)), none early",
            worst <= plan.limit && starts.delays.allSatisfy { $0 > -0.0005 }
        )
    }

    /// Gives all schedules one instant. If they kept firing, a slow machine would fall further behind each time.
    ///
    /// - Returns: the instant, which is still at least a second away.
    private func saveSchedules() throws -> Double {
        // The first round only measures how long saving takes.
        var took = try self.saveSchedules(at: (Self.wallSeconds + 3_600).rounded())
        for _ in 0..<5 {
            let instant = (Self.wallSeconds + 2 * took + 2).rounded(.up)
            took = try self.saveSchedules(at: instant)
            if Self.wallSeconds + 1 < instant || self.isAborted.value { return instant }
        }
        throw DrillFailure("Saving the schedules keeps getting slower. Run the drill on a machine that is less busy.")
    }

    /// - Returns: the seconds that it took.
    private func saveSchedules(at instant: Double) throws -> Double {
        let began = Self.wallSeconds
        let times = [instant, instant + 1].map { Date(timeIntervalSince1970: $0).ISO8601Format() }
        let definition = """
            {"processDefinitionId":"\(LoadModels.scheduledProcess)","every":"PT1H","timeZone":"UTC",
            "misfire":"last","overlap":"allow","startsAt":"\(times[0])","endsAt":"\(times[1])"}
            """
        try self.sendForEachSchedule { .put($0, definition) }
        return Self.wallSeconds - began
    }

    private static var wallSeconds: Double {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    /// - Parameter request: gets the schedule's path.
    private func sendForEachSchedule(_ request: @escaping @Sendable (String) -> HTTPRequest) throws {
        let (threads, senders, hasFailed) = (ThreadGroup(), 16, Latch())
        let round = Int(self.stopwatch.seconds * 1_000)
        for sender in 0..<senders {
            threads.start("schedules") {
                var client = self.patientClient()
                for number in stride(from: sender, to: Self.scheduleCount, by: senders) where !self.isAborted.value {
                    var request = request("/thalweg/v1/schedules/drill-\(number)")
                    request.idempotencyKey = "drill-schedule-\(round)-\(number)"
                    guard case .answered(let reply, _) = client.settle(request, isOver: { self.isAborted.value }),
                        reply.isSuccess
                    else { return hasFailed.set() }
                }
            }
        }
        threads.join(seconds: 300)
        if hasFailed.value {
            throw DrillFailure("A schedule could not be saved or deleted")
        }
    }
}

/// The instances that schedules have started. The business id of each is its run's id, which ends with its instant.
private struct ScheduledStarts {
    var instances: [JSONValue]
    /// The one that is looked at, in seconds since midnight.
    let instant: Double

    var repeated: Int { self.instances.count - Set(self.instances.map { $0.text("businessId") }).count }

    /// Seconds from the instant to the start of each of its runs.
    var delays: [Double] {
        self.instances.filter { Self.timeOfDay($0.text("businessId")) == self.instant }
            .map { remainder(Self.timeOfDay($0.text("startDate")) - self.instant, 86_400) }
    }

    /// Of a text that ends like `T12:00:00.250Z`.
    private static func timeOfDay(_ text: String) -> Double {
        (text.split(separator: "T").last ?? "").dropLast().split(separator: ":").reduce(0) {
            $0 * 60 + (Double($1) ?? 0)
        }
    }
}
