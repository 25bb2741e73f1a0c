import Basics
import Gateway
import HTTPAPI
import ProcessEngine
import Runners

/// A job's lease proves on whose behalf a runner acts.
struct LeaseRequesters: JobRequesters {
    func requester(ofJob key: Key, lease: String, kind: String?, _ call: Call) async throws -> Party {
        let claim = try await call.claim(JobLeaseReference(key, token: lease), kind: kind, mayBeOver: kind == nil)
        let row = try await call.seeingAll.queries { queries, _ in
            try await queries.row(.processInstance, key: claim.processInstanceKey, consistency: .linearizable)
        }
        guard let row else { throw Problem.notFound("The process instance of job \(key) is gone") }
        return Party(requesterOf: row)
    }
}
