package import Basics

/// Decides which group a gateway tries next when groups redirect a request (`docs/internals/groups.md`).
package struct RedirectionTrail: Sendable {
    package enum Step: Hashable, Sendable {
        case ask(GroupID, afterMilliseconds: Int)
        case answer(Answer)
    }

    /// The group that was tried last.
    private var group: GroupID
    /// The groups that have redirected the request.
    private var passed: Set<GroupID> = []
    /// The instance that `group` has, according to the last redirection.
    private var instance: Key?
    private var waits = 0

    /// - Parameter first: the group that was asked first.
    package init(from first: GroupID) { group = first }

    /// - Parameter redirection: the response of the group that was tried last.
    package mutating func step(after redirection: Answer.Redirection) -> Step {
        // The group has forgotten the request, although the moved receipt still exists. Searches can find the instance.
        if let instance { return .answer(.resultLost(instance)) }
        instance = redirection.instance
        if instance != nil || !passed.contains(redirection.group) {
            passed.insert(group)
            group = redirection.group
            return .ask(group, afterMilliseconds: 0)
        }
        // Two groups redirect to each other, so a handover is in progress, nearly always to the group that was tried
        // last.
        waits += 1
        if waits.isMultiple(of: 4) {
            passed = []
            group = redirection.group
        }
        // A slow handover is waiting for an election, and every attempt costs a log entry.
        return .ask(group, afterMilliseconds: waits <= 20 ? min(2 * waits, 10) : 50)
    }
}
