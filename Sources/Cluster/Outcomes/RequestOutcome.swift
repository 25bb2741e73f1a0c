package import StateMachine

/// What became of a request, be it a client's command or an operator's wish: the same words from the replica that
/// carried it out to the API that tells of it.
package enum RequestOutcome: Hashable, Sendable {
    /// Carried out, committed and durable. `Answer.rejected` is a refusal of the engine: nothing changed.
    case answered(Answer)
    /// Surely not carried out; may be asked again, but not at once.
    case refused(reason: String)
    /// Surely not carried out, because another node leads: to be asked there. Does not leave the nodes.
    case misdirected(reason: String)
    /// Unknown whether it was, or will be, carried out. With an instance: it was, and created this one, whose end has
    /// not come or cannot be told.
    case unknown(reason: String, instance: Key? = nil)
    /// A fault of ours; nothing changed.
    case failed(reason: String)
    /// What an operator asked for cannot be done as things are; says why and what to do.
    case impossible(reason: String)
    /// What an operator asked for cannot be done yet, and can be asked again unchanged.
    case tooEarly(reason: String)

    /// Carried out; there is nothing more to say.
    package static let done = RequestOutcome.answered(.done)
}
