package import Basics
package import Gateway
package import ProcessEngine

extension Command.ActivateJobs: WorkRequest {
    package func keyed(_ key: String, tenantID: String, attempt: Int32?) -> any WorkRequest {
        KeyedActivation(self, attempt: PollAttempt(tenantID: tenantID, key: key, number: attempt ?? 0))
    }

    package var recall: (request: any WorkRequest, isFinal: Bool)? { nil }
    package var fillTime: Duration { .milliseconds(min(1_000, timeoutMilliseconds / 4)) }

    package func count(in answer: Answer) -> Int { answer.activatedJobs?.count ?? 0 }

    package func rest(after answer: Answer) -> (any WorkRequest)? {
        var rest = self
        rest.limit = room(after: answer)
        return rest.limit > 0 ? rest : nil
    }

    package func joining(_ answer: Answer, _ other: Answer) -> Answer {
        guard var joined = answer.as(Answer.JobsActivated.self), let more = other.as(Answer.JobsActivated.self) else {
            return other
        }
        joined.jobs = (joined.jobs + more.jobs).sorted { $0.priority > $1.priority }
        joined.attempt = joined.attempt ?? more.attempt
        return .content(joined)
    }

    package func admission(in answer: Answer) -> (offeredIn: [GroupID], isReporting: Bool)? {
        answer.as(Answer.JobsActivated.self)?.admission.map { ($0.offeredIn, $0.isReporting) }
    }

    /// The next group may add a whole response, so none is asked once half of one is used.
    fileprivate func room(after answer: Answer) -> Int32 {
        let jobs = answer.activatedJobs ?? []
        let limits = EngineLimits()
        var bytes = 0
        for job in jobs {
            bytes += job.variables.entries.reduce(job.customHeaders.count) { $0 + $1.name.utf8.count + $1.value.count }
        }
        return bytes < limits.activationBytes / 2 ? Int32(min(Int(limit), limits.jobsPerActivation) - jobs.count) : 0
    }
}

extension KeyedActivation: WorkRequest {
    package func keyed(_ key: String, tenantID: String, attempt: Int32?) -> any WorkRequest {
        activation.keyed(key, tenantID: tenantID, attempt: attempt)
    }

    package var recall: (request: any WorkRequest, isFinal: Bool)? {
        attempt.number == 1 ? nil : (with(room: 0), attempt.isRepeat)
    }

    package var fillTime: Duration { activation.fillTime }

    package func count(in answer: Answer) -> Int { activation.count(in: answer) }
    package func joining(_ answer: Answer, _ other: Answer) -> Answer { activation.joining(answer, other) }

    package func rest(after answer: Answer) -> (any WorkRequest)? {
        if let found = answer.as(Answer.JobsActivated.self), found.jobs.isEmpty, found.attempt != nil { return nil }
        let room = activation.room(after: answer)
        return room > 0 ? with(room: room) : nil
    }

    package func admission(in answer: Answer) -> (offeredIn: [GroupID], isReporting: Bool)? {
        activation.admission(in: answer)
    }

    private func with(room: Int32) -> Self {
        var part = self
        part.room = room
        return part
    }
}
