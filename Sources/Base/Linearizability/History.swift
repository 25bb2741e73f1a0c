/// The outcome of an operation as its client knows it. Treating "unknown" as "failed" is a common mistake in such
/// checkers.
package enum Outcome<Output: Hashable & Sendable>: Hashable, Sendable {
    /// Answered; the operation took effect between invocation and completion.
    case ok(Output)
    /// Definitely had no effect, and never will.
    case failed
    /// May take effect at any time after the invocation.
    case unknown
}

/// One client operation with its times and outcome. Plain values, so that a history is easy to serialise.
package struct Operation<Input: Sendable, Output: Hashable & Sendable>: Sendable {
    /// The object it is about. Objects are checked one by one, which is right because linearizability is local
    /// (Herlihy and Wing, 1990, section 3.2).
    package var key: String
    /// Only for display in a counterexample.
    package var client: UInt64
    /// Times in any unit, of one clock for the whole history.
    package var invoked: Int64
    /// Nil if there was no response; the outcome is then not `ok`.
    package var completed: Int64?
    package var input: Input
    package var outcome: Outcome<Output>

    package init(
        key: String,
        client: UInt64,
        invoked: Int64,
        completed: Int64?,
        input: Input,
        outcome: Outcome<Output>
    ) {
        self.key = key
        self.client = client
        self.invoked = invoked
        self.completed = completed
        self.input = input
        self.outcome = outcome
    }
}

/// The sequential specification of an object.
package protocol SequentialModel: Sendable {
    associatedtype State: Hashable & Sendable
    associatedtype Input: Sendable
    associatedtype Output: Hashable & Sendable

    /// The object before the first operation.
    var initialState: State { get }

    /// The state after an operation.
    ///
    /// - Parameter output: the response; nil if it is unknown, which matches any response.
    /// - Returns: nil if the object could not have given that response in this state.
    func state(after input: Input, output: Output?, from state: State) -> State?

    /// Whether the operation has no effects, so that it can be ignored if it got no response.
    func isReadOnly(_ input: Input) -> Bool
}

extension SequentialModel {
    package func isReadOnly(_ input: Input) -> Bool { false }
}
