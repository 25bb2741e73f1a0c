package import JSON

/// What a worker asks for, the same in every poll.
package struct JobQuery: Equatable, Sendable {
    /// Time between a command's timeout and the end of its activation, so that the command can be killed and its
    /// failure reported before the server offers the job to another worker.
    static let reportingMargin: Duration = .seconds(10)

    let type: String
    let worker: String
    /// How long a command may run.
    let commandTimeout: Duration
    /// The only variables wanted; empty means all.
    let fetchedVariables: [String]
    /// Whether activations carry a lease token that makes late reports of another worker fail.
    let isLeased: Bool
    /// For work that extends its activation: how long one lasts, whatever `commandTimeout` is.
    var lease: Duration?
    /// Whether jobs of all tenants of the worker are wanted.
    var isForOwnTenants = false

    package init(
        type: String,
        worker: String,
        commandTimeout: Duration,
        fetchedVariables: [String],
        isLeased: Bool,
        lease: Duration? = nil,
        isForOwnTenants: Bool = false
    ) {
        self.type = type
        self.worker = worker
        self.commandTimeout = commandTimeout
        self.fetchedVariables = fetchedVariables
        self.isLeased = isLeased
        self.lease = lease
        self.isForOwnTenants = isForOwnTenants
    }

    /// The activation timeout sent to the server.
    var activationTimeout: Duration { self.lease ?? self.commandTimeout + Self.reportingMargin }
}

/// The fields of an activated job that the worker needs.
package struct ActivatedJob: Equatable, Sendable {
    package let key: String
    package let type: String
    package let retries: Int
    /// When the activation ends, in milliseconds since 1970 by the server's clock.
    package let deadline: Int
    package let processInstanceKey: String
    /// The outermost of the instances that have called this one, or else this one.
    package let rootProcessInstanceKey: String
    package let processID: String
    package let elementID: String
    package let elementInstanceKey: String
    package let tenantID: String
    package let variables: JSONValue
    package let customHeaders: JSONValue
    package let leaseToken: String?
    /// By `Attempt.now`: the activation began no earlier.
    package let askedAt: Int64

    /// Reads one entry of an activation's response; nil when it has no key.
    package init?(_ value: JSONValue, askedAt: Int64 = 0) {
        guard let key = value.member("jobKey")?.stringValue, !key.isEmpty else { return nil }
        self.key = key
        self.type = value.member("type")?.stringValue ?? ""
        self.retries = value.member("retries")?.integerValue ?? 0
        self.deadline = value.member("deadline")?.integerValue ?? 0
        self.processInstanceKey = value.member("processInstanceKey")?.stringValue ?? ""
        self.rootProcessInstanceKey = value.member("rootProcessInstanceKey")?.stringValue ?? self.processInstanceKey
        self.processID = value.member("processDefinitionId")?.stringValue ?? ""
        self.elementID = value.member("elementId")?.stringValue ?? ""
        self.elementInstanceKey = value.text("elementInstanceKey")
        self.tenantID = value.text("tenantId")
        self.askedAt = askedAt
        self.variables = value.member("variables") ?? JSONFields().value
        self.customHeaders = value.member("customHeaders") ?? JSONFields().value
        self.leaseToken = value.member("jobLeaseToken")?.stringValue
    }

    /// The jobs of an activation's response; entries without a key are left out.
    package static func list(_ answer: JSONValue, askedAt: Int64 = 0) -> [ActivatedJob] {
        (answer.member("jobs")?.arrayValue ?? []).compactMap { ActivatedJob($0, askedAt: askedAt) }
    }

    /// What the command finds in its environment; no value holds a NUL byte, which an environment cannot carry.
    package var environment: [(name: String, value: String)] {
        var facts = [
            ("THALWEG_JOB_KEY", self.key),
            ("THALWEG_JOB_TYPE", self.type),
            ("THALWEG_RETRIES", String(self.retries)),
            ("THALWEG_PROCESS_INSTANCE_KEY", self.processInstanceKey),
            ("THALWEG_PROCESS_ID", self.processID),
            ("THALWEG_ELEMENT_ID", self.elementID),
            ("THALWEG_JOB_HEADERS", self.customHeaders.compactText),
        ]
        // OpenTelemetry's name for it.
        if let trace = self.customHeaders.member("traceparent")?.stringValue { facts.append(("TRACEPARENT", trace)) }
        return facts.map { name, value in
            (name: name, value: String(value.unicodeScalars.filter { $0 != "\0" }.map { Character($0) }))
        }
    }
}
