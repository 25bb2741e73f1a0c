package import Alarms
import Gateway
package import HTTPAPI
import Node

extension Call {
    /// Needs neither a quorum nor a disk.
    package func judgement() async -> Judgement {
        let status = backend.status
        var facts = Judgement.Facts(
            status: await status.clusterStatus(),
            members: await backend.administration.members()
        )
        facts.health = services[(any HealthGateway).self]?.verdict
        facts.notReadyReason = await status.notReadyReason()
        facts.lagReason = await status.lagReason()
        facts.hold = services[HoldService.self]?.hold.standing.flatMap { $0.isBrief ? nil : $0.reason }
        return Judgement(facts)
    }
}

struct VerdictMetric: CallMetrics {
    func text(for call: Call) async -> String {
        let value = await call.judgement().verdict == .healthy ? "1" : "0"
        return NodeMetrics.gauge("thalweg_cluster_healthy", help: "1 if the cluster is HEALTHY.", [("", value)])
    }
}
