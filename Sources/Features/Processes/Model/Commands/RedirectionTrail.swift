package import Identifiers

/// Says where a gateway asks next when groups redirect a request (`docs/internals/groups.md`).
package struct RedirectionTrail: Sendable {
    package enum Step: Hashable, Sendable {
        case ask(GroupID, afterMilliseconds: Int)
        case answer(Answer)
    }

    /// The one that was asked last.
    private var group: GroupID
    /// Those that have sent the request on.
    private var passed: Set<GroupID> = []
    /// What the last redirection said that `group` has.
    private var instance: Key?
    private var waits = 0

    /// - Parameter first: the group that was asked first.
    package init(from first: GroupID) { group = first }

    /// - Parameter redirection: what the group that was asked last has answered.
    package mutating func step(after redirection: Answer.Redirection) -> Step {
        // It has forgotten the request, though the receipt that moved is still kept. Searches know the instance.
        if let instance { return .answer(.resultLost(instance)) }
        instance = redirection.instance
        if instance != nil || !passed.contains(redirection.group) {
            passed.insert(group)
            group = redirection.group
            return .ask(group, afterMilliseconds: 0)
        }
        // Two groups name each other, so a hand-over is on its way: nearly always to the one that was asked last.
        waits += 1
        if waits.isMultiple(of: 4) {
            passed = []
            group = redirection.group
        }
        // One that takes long waits for an election, and every attempt is an entry in a log.
        return .ask(group, afterMilliseconds: waits <= 20 ? min(2 * waits, 10) : 50)
    }
}
