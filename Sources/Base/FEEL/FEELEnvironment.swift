/// Whose results count where Camunda 8 and the DMN standard differ.
package enum FEELDialect: Sendable {
    case camunda
    /// Regular expressions are XPath's rather than Java's, times are compared in whole seconds, a date is accepted for
    /// a parameter that is a date and time, a named argument that is left out is null, the name of a built-in function
    /// is a value, and `number` and `context put` refuse more.
    case standard
}

/// Everything an evaluation takes from outside besides its variables.
package struct FEELEnvironment: Sendable {
    /// What `now()` and `today()` say, in milliseconds since 1970-01-01T00:00:00Z.
    package var nowEpochMilliseconds: Int64
    /// The rules of named time zones.
    package var timeZoneRules: any TimeZoneRules
    /// How many steps (nodes evaluated, elements visited) an evaluation may take.
    package var stepLimit: Int
    /// How many bytes of strings and list elements an evaluation may produce altogether.
    package var memoryLimitBytes: Int
    /// How deep evaluations may nest, recursive functions included; sized for a stack of 512 KiB.
    package var depthLimit: Int
    /// What `uuid()` and `random number()` derive their results from: equal seeds give equal results.
    package var randomSeed: UInt64
    package var dialect = FEELDialect.camunda
    /// The zone of `now()` and `today()`, and of a date and time without one that meets one with a zone, as in a
    /// database's session. Without it, the former are in UTC and the latter have no order.
    package var localZone: String?
    /// The zone of `now()` and `today()`, before `localZone`, and the default of `format date`.
    package var clockZone: String?
    package var alias: FEELAlias?
    /// Whether the rules of bundles and jobs apply: results have `doubts`, aggregates such as `sum` skip nulls, and
    /// `get or else` replaces an empty text.
    package var findsDoubts = false

    /// An environment; without rules only UTC and fixed offsets are known.
    package init(
        nowEpochMilliseconds: Int64 = 0,
        timeZoneRules: any TimeZoneRules = FixedOffsetRules(),
        stepLimit: Int = 1_000_000,
        memoryLimitBytes: Int = 64 << 20,
        depthLimit: Int = 96,
        randomSeed: UInt64 = 0
    ) {
        self.nowEpochMilliseconds = nowEpochMilliseconds
        self.timeZoneRules = timeZoneRules
        self.stepLimit = stepLimit
        self.memoryLimitBytes = memoryLimitBytes
        self.depthLimit = depthLimit
        self.randomSeed = randomSeed
    }
}

/// The value of an expression, with its warnings.
package struct FEELResult: Sendable, Equatable {
    /// The value; null where FEEL has no other.
    package let value: FEELValue
    /// Why parts of the expression became null, in the order of evaluation, at most 64.
    package let warnings: [String]
    /// How many steps it took.
    package let steps: Int
    /// The nulls in `value` that come from a failure, in the order of evaluation. Of a loop, only the first few.
    package var failures: [FEELFailure] = []
    /// How many errors there were, also those that the expression has handled.
    package var errorCount = 0
    /// Each once, in the order of evaluation. The errors in `failures` are among them.
    package var doubts: [FEELDoubt] = []
    /// The paths, like `billing.zip`, that had a value at least once; in a series, in any evaluation so far.
    package var foundPaths: [String] = []
    /// For other paths: how many elements of lists lack them.
    package var misses: [String: Int] = [:]
}

/// Why an evaluation was aborted.
package enum FEELEvaluationError: Error, Sendable, Equatable, CustomStringConvertible {
    /// More steps were needed than allowed.
    case stepLimitExceeded(Int)
    /// More strings and lists were produced than allowed, in bytes.
    case memoryLimitExceeded(Int)
    /// Expressions, functions or values were nested deeper than allowed.
    case depthLimitExceeded(Int)
    /// `assert` found its condition not true.
    case assertionFailed(String)
    /// A function of the host failed, for this reason.
    case failed(String)

    /// The limit, or the cause given to `assert`.
    package var description: String {
        switch self {
        case .stepLimitExceeded(let limit): "The evaluation takes more than \(limit) steps"
        case .memoryLimitExceeded(let limit): "The evaluation needs more than \(limit) bytes"
        case .depthLimitExceeded(let limit): "The evaluation is nested more than \(limit) levels deep"
        case .assertionFailed(let cause): "The assertion failed: \(cause)"
        case .failed(let reason): reason
        }
    }
}
