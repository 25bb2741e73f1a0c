/// A job's retry and timeout policy, which the engine applies for any worker (`thalweg:jobPolicy`,
/// `docs/internals/runners.md`). Times are in milliseconds.
package struct JobPolicy: Hashable, Sendable {
    /// The backoff after the first failure.
    package var delay: Int64 = 0
    /// The multiplier for each further backoff.
    package var factor = 1.0
    package var maxDelay = DurationText.longest
    /// No attempt is offered later than this after the job was created.
    package var maxDuration: Int64?
    /// The largest fraction of a backoff that is randomly subtracted, from 0 to 1.
    package var jitter = 0.0
    /// The error codes to retry; empty for all. A trailing `*` is a wildcard.
    package var retryOn: [String] = []
    package var neverOn: [String] = []
    /// How long a worker may hold the job. If set, an expired activation counts as a failed attempt.
    package var timeout: Int64?
    /// Whether workers get only the variables of the element itself.
    package var isIsolated = false
    /// Whether the job belongs to a service node, whose binding says what workers get.
    package var isOfService = false

    package init() {}

    /// Whether a failure with this code may be followed by another attempt.
    package func retries(code: String) -> Bool {
        func matches(_ pattern: String) -> Bool {
            pattern.hasSuffix("*") ? code.utf8.starts(with: pattern.utf8.dropLast()) : code == pattern
        }
        return !neverOn.contains(where: matches) && (retryOn.isEmpty || retryOn.contains(where: matches))
    }

    /// The backoff after a number of failed attempts.
    ///
    /// - Parameter chance: a random number from 0 to 1.
    package func wait(afterAttempt attempt: Int32, chance: Double) -> Int64 {
        var (growth, square, exponent) = (1.0, factor, max(attempt, 1) - 1)
        while exponent > 0 {
            if exponent & 1 == 1 { growth *= square }
            square *= square
            exponent >>= 1
        }
        let full = delay == 0 ? 0 : min(Double(delay) * growth, Double(maxDelay))
        return Int64(full * (1 - jitter * chance))
    }
}

/// An input variable that is passed when an instance is started (`thalweg:input`).
package struct ProcessInput: Hashable, Sendable {
    package var name: String
    package var isRequired = false
    /// The default if it is absent or null. It can refer to earlier inputs.
    package var fallback: ModelExpression?
    /// A condition that it must meet, in which it is called `value`.
    package var check: ModelExpression?
    /// Describes the check in error messages: "a whole number".
    package var expectation: String

    package init(name: String, expectation: String) {
        self.name = name
        self.expectation = expectation
    }
}

/// Bundles are deployed as the models that they compile to, under the names of their own files
/// (`docs/internals/runners.md`).
package enum BundleFile {
    package static func isNamed(_ name: String) -> Bool {
        name.hasSuffix(".bundle.yaml") || name.hasSuffix(".bundle.yml")
    }
}
