import ProcessEngine
import Simulation
import StateMachine

/// The wrong responses that injected bugs in a node's driver produce.
struct GatewayPlants {
    private var handedOut: [RequestID: Answer] = [:]
    /// Maps a unique substitute ID to the request's real ID.
    private var renamed: [RequestID: RequestID] = [:]

    /// Remembers the first jobs that were handed out for a request.
    mutating func note(_ id: RequestID, _ jobs: [Answer.ActivatedJob]) {
        if !jobs.isEmpty, self.handedOut[id] == nil { self.handedOut[id] = .jobsActivated(jobs) }
    }

    /// The first jobs handed out for a request, even if they are no longer held.
    func first(_ id: RequestID) -> Answer? { self.handedOut[id] }

    /// Gives a request a new ID each time it arrives.
    mutating func rename(_ id: RequestID) -> RequestID {
        let name = RequestID.gateway(GatewayID(.local, incarnation: 1), sequence: UInt64(self.renamed.count) + 1)
        self.renamed[name] = id
        return name
    }

    func realName(_ id: RequestID) -> RequestID { self.renamed[id] ?? id }

    /// A response as if the instance had ended without variables.
    static func created(_ instance: Key) -> Answer {
        .instanceCreated(
            .init(
                processInstanceKey: instance,
                definitionKey: Key(0),
                processID: "",
                version: 1,
                tenantID: defaultTenantID,
                tags: [],
                businessID: nil,
                variables: VariableDocument()
            )
        )
    }

    /// Replaces an unknown outcome of awaiting an instance with an empty result.
    func spoiled(_ outcome: RequestOutcome, _ options: NodeSimulationOptions) -> RequestOutcome {
        guard options.has(.awaitedResultsDropped), case .unknown(_, let instance?) = outcome else { return outcome }
        return .answered(Self.created(instance))
    }

    /// The response that can be derived from a request's receipt alone.
    static func answer(_ receipt: Receipt) -> Answer? {
        if let instance = receipt.instance { return Self.created(instance.key) }
        if let key = receipt.madeKey { return .made(key: key, tenantID: defaultTenantID) }
        return receipt == .done ? .done : nil
    }
}
