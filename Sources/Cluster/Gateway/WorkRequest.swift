package import Basics
package import StateMachine

/// A command that hands out work, of which every group may have some (`docs/internals/runners.md`).
package protocol WorkRequest: CommandKind {
    /// The same request with its idempotency key inside. Each group that hands out something keeps a receipt.
    ///
    /// - Parameter attempt: nil if the client does not count its attempts.
    func keyed(_ key: String, tenantID: String, attempt: Int32?) -> any WorkRequest
    /// The request for what earlier attempts were given; nil if there can be none. No other follows a final one.
    var recall: (request: any WorkRequest, isFinal: Bool)? { get }
    /// How long work that was found may wait for more.
    var fillTime: Duration { get }

    /// How many items an answer hands out.
    func count(in answer: Answer) -> Int
    /// The request for what is missing from an answer; nil if no more fits.
    func rest(after answer: Answer) -> (any WorkRequest)?
    /// One answer with the items of both.
    func joining(_ answer: Answer, _ other: Answer) -> Answer
    /// Nil unless more work may depend on the admission by group 1. That names the groups where it has admitted some.
    /// The others say whether they are still reporting to it.
    func admission(in answer: Answer) -> (offeredIn: [GroupID], isReporting: Bool)?
}
