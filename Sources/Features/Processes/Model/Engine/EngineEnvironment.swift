package import BPMNModel
package import FEEL
package import JSON

/// Turns the bytes of a deployed file into models. The engine itself knows no XML.
package protocol ModelReader: Sendable {
    /// - Throws: a rejection that lists every fault of the file.
    func models(in content: [UInt8], resourceName: String) throws(Rejection) -> [ProcessModel]
    /// Reads a file that is deployed already, perhaps by a release that accepted more.
    ///
    /// - Parameter hasForms: false if it was deployed without forms, or by a release that ignored them.
    func deployedModels(in content: [UInt8], resourceName: String, hasForms: Bool) throws(Rejection) -> [ProcessModel]

    /// Reads the YAML of a service description.
    func document(inYAML content: [UInt8], resourceName: String) throws(Rejection) -> JSONValue
}

extension ModelReader {
    package func document(inYAML content: [UInt8], resourceName: String) throws(Rejection) -> JSONValue {
        throw Rejection(.invalidArgument, "This program cannot read the YAML in '\(resourceName)'")
    }

    package func deployedModels(
        in content: [UInt8],
        resourceName: String,
        hasForms: Bool
    ) throws(Rejection) -> [ProcessModel] {
        try models(in: content, resourceName: resourceName)
    }
}

/// Bounds of what one command may do.
package struct EngineLimits: Hashable, Sendable {
    /// Steps taken by one command before the rest is stored for a later batch.
    package var stepsPerCommand = 500
    /// Steps of expressions after which one command takes no further step of its instance.
    package var expressionStepsPerCommand = 200_000
    /// Steps of expressions that count as one step of their instance.
    package var expressionStepsPerStep = 256
    /// Steps that one stored continuation holds.
    package var stepsPerContinuation = 500
    /// Bytes of variables written by one command before the rest of its steps is stored for a later batch.
    package var contentBytesPerCommand = 1 << 20
    /// Jobs handed out by one activation.
    package var jobsPerActivation = 1_000
    /// Children that one step terminates.
    package var childrenPerStep = 100
    /// Instances of one activity in a loop.
    package var loopInstances: Int32 = 1_000_000
    /// Bytes of the items of a loop, and of its results. An entry of the log has 4 MiB.
    package var loopBytes = 3 << 20
    /// Items and bytes up to which an output collection is copied to its local variable after each result, and the
    /// limit of their product, which is about what those copies add to the log.
    package var copiedResults = 250
    package var copiedResultBytes = 1 << 20
    package var rewrittenResultBytes = 16 << 20
    /// Open jobs with which a parallel loop is far enough ahead of its workers.
    package var loopLead: Int32 = 2_000
    /// Rows of a loop that one step removes.
    package var loopRowsPerStep = 1_000
    /// Element instances that an instance may have to be changed as a whole.
    package var elementsPerChange = 10_000
    /// Element instances that one modification activates and terminates.
    package var instructionsPerModification = 1_000
    /// Conditions that one step evaluates after a variable has changed.
    package var conditionsPerStep = 250
    /// Subscriptions that a signal reaches in one step, and buffered messages that a subscription takes in one.
    package var subscriptionsPerMessage = 1_000
    /// Messages of one name and correlation key that are held for one process.
    package var heldMessages = 1_000
    /// How long a reply waits for the effects of its input in other groups, in milliseconds. It outlasts a fail-over,
    /// and is half of a request's time limit.
    package var replyPatience: Int64 = 5_000
    /// Rows that one step of a move of slots examines, and their bytes.
    package var slotRowsPerStep = 1_000
    package var slotBytesPerStep = 512 << 10
    /// Rows that it copies or removes. The hand-over waits behind the last step.
    package var slotChangesPerStep = 250
    /// Instances that a group examines to verify that none runs. Those that have ended leave for the history soon.
    package var endedInstancesAtRetirement = 10_000
    /// Signals that are kept for one suspended instance.
    package var keptSignals: Int32 = 1_000
    /// Steps of one expression.
    package var expressionSteps = 1_000_000
    /// Called instances nested inside each other.
    package var callDepth: Int32 = 1_000
    /// Bytes of jobs handed out by one activation, with their variables.
    package var activationBytes = 4 << 20
    /// Bytes of the events of one activation.
    package var activationEventBytes = 1 << 20
    /// Bytes of one variable's name.
    package var variableNameBytes = 32_768
    /// How long a timer of a quarantined instance is postponed, in milliseconds.
    package var quarantineDelay: Int64 = 60_000

    /// Bytes that are recorded of one evaluation of a decision, and of one value in it.
    package var decisionTraceBytes = 512 << 10
    package var decisionValueBytes = 16 << 10
    /// Bytes of decision instances outside of processes that are kept. The oldest are dropped first.
    package var standaloneDecisionBytes: Int64 = 64 << 20

    /// Cluster variables of all tenants, and the bytes of their names, values and metadata.
    package var clusterVariables = 2_000
    package var clusterVariableBytes = 1 << 20
    package var globalListeners = 100

    /// Items of one batch operation, and of all that are kept.
    package var batchItems = 100_000
    package var batchItemsInAll = 2_000_000
    package var batchOperations = 1_000
    /// For how long a batch operation waits for more of its items, and how long it is kept when it has ended, in
    /// milliseconds.
    package var batchItemsDelay: Int64 = 10 * 60_000
    package var batchRetention: Int64 = 7 * 24 * 60 * 60_000
    /// Items that one command marks or removes.
    package var batchRowsPerStep = 500
    /// How long the deletion of an ended instance is remembered, in milliseconds: longer than any member keeps it.
    package var deletionRetention: Int64 = 62 * 24 * 60 * 60_000
    /// Characters of what is kept of a failure.
    package var batchErrorLength = 1_000

    package init() {}
}

/// The engine's dependencies other than the state.
package struct EngineEnvironment: Sendable {
    package var modelReader: any ModelReader
    package var timeZoneRules: any TimeZoneRules
    package var limits: EngineLimits
    /// Ids of elements at which the process traps: to test that one poison command cannot keep a node down. `deploy:`
    /// or `receive:` and the id of a process: where it is deployed, or taken over by the group of instances.
    package var trappingElementIDs: Set<String>
    package var observer: (any EngineObserver)?
    /// Random bytes from which a group derives its `LeaseSecretRecord`, once. Without any, lease tokens are unsigned.
    package var leaseSeed: [UInt8] = []
    /// Nil unless new instances are traced. See `TraceParent`.
    package var traceSeed: String?
    /// For `thalweg test`: gets each failed expression with its whole text, also outside of instances.
    package var onFailedExpression: (@Sendable (FailedExpressionRecord, _ source: String) -> Void)?
    /// False for `thalweg test`, whose author has written the values, and may have recorded masks.
    package var hidesValues = true
    /// Whether the state has the tables of `Module.jobLimits`.
    var hasJobLimits = false

    package init(
        modelReader: any ModelReader,
        timeZoneRules: any TimeZoneRules = FixedOffsetRules(),
        limits: EngineLimits = EngineLimits(),
        trappingElementIDs: Set<String> = []
    ) {
        self.modelReader = modelReader
        self.timeZoneRules = timeZoneRules
        self.limits = limits
        self.trappingElementIDs = trappingElementIDs
    }
}

/// A failed step of an instance, which becomes an incident.
struct StepFailure: Error, Hashable {
    var type: IncidentType
    var message: String
    /// A value does not fit its type. Where no step catches that, a client has sent it, and is refused.
    var isMisfit = false
}
