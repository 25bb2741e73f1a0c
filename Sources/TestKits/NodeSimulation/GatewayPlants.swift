import Outcomes
import ProcessEngine
import Simulation

/// What the planted mistakes of a node's driver say in place of the truth.
struct GatewayPlants {
    private var handedOut: [RequestID: Answer] = [:]
    /// By a name that nobody will repeat: what the request is really called.
    private var renamed: [RequestID: RequestID] = [:]

    /// Remembers the first jobs that were handed out for a request.
    mutating func note(_ id: RequestID, _ jobs: [Answer.ActivatedJob]) {
        if !jobs.isEmpty, self.handedOut[id] == nil { self.handedOut[id] = .jobsActivated(jobs) }
    }

    /// The first jobs of a request, whatever has become of them.
    func first(_ id: RequestID) -> Answer? { self.handedOut[id] }

    /// Gives a request another name each time it comes.
    mutating func rename(_ id: RequestID) -> RequestID {
        let name = RequestID.gateway(GatewayID(.local, incarnation: 1), sequence: UInt64(self.renamed.count) + 1)
        self.renamed[name] = id
        return name
    }

    func realName(_ id: RequestID) -> RequestID { self.renamed[id] ?? id }

    /// An instance as if it had ended with nothing.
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

    /// Whoever waits for the end of an instance, and cannot be told of it, is told that it ended with nothing.
    func spoiled(_ outcome: RequestOutcome, _ options: NodeSimulationOptions) -> RequestOutcome {
        guard options.has(.awaitedResultsDropped), case .unknown(_, let instance?) = outcome else { return outcome }
        return .answered(Self.created(instance))
    }

    /// What can be said of a request from its receipt alone.
    static func answer(_ receipt: Receipt) -> Answer? {
        if let instance = receipt.instance { return Self.created(instance.key) }
        if let key = receipt.madeKey { return .made(key: key, tenantID: defaultTenantID) }
        return receipt == .done ? .done : nil
    }
}
