/// The outcome of a client's command or an operator's request, from the replica that executed it to the API.
package enum RequestOutcome: Hashable, Sendable {
    /// Executed, committed and durable. With `Answer.rejected`, the engine rejected it and nothing changed.
    case answered(Answer)
    /// Certainly not executed; may be retried after a delay.
    case refused(reason: String)
    /// Certainly not executed, because another node leads; retry there. Never reaches a client.
    case misdirected(reason: String)
    /// It may or may not be executed. With an instance: it was executed and created that instance, whose result is not
    /// available.
    case unknown(reason: String, instance: Key? = nil)
    /// An internal error; nothing changed.
    case failed(reason: String)
    /// An operator's request cannot be fulfilled; the reason says why and what to do.
    case impossible(reason: String)
    /// An operator's request cannot be fulfilled yet, and can be repeated unchanged.
    case tooEarly(reason: String)

    /// Executed, without a result.
    package static let done = RequestOutcome.answered(.done)
}
