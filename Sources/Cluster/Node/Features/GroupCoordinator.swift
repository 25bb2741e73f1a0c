package import BackupCore
package import Basics
package import InstanceRecords
package import StateMachine

/// What the node needs from the module that keeps the instances, to spread them over several groups. That module owns
/// the transfers between groups, so it also executes changes of the placement.
package protocol GroupCoordinator: Sendable {
    // MARK: Placement

    /// Stores the next version of the placement table.
    func changeLayout(_ layout: ClusterLayoutRecord) -> Command
    func moveSlots(_ move: SlotMove) -> Command
    func retireGroup(_ group: GroupID) -> Command
    /// Makes group 0 stop waiting for a group without a leader.
    func passOver(_ group: GroupID, through sequence: Int64) -> InternalCommand
    /// The links to groups that have not acknowledged everything, each with its oldest open sequence.
    func openLinks(in state: any GroupState) throws -> [(link: GroupLinkRecord, oldest: Int64)]

    // MARK: Requests

    /// Whether an answer only says that the request belongs to another group.
    func isRedirection(_ answer: Answer) -> Bool
    /// Follows redirections until a group answers.
    ///
    /// - Parameter ask: sends the request to a group, with the time that is left.
    func follow(
        _ redirection: Answer,
        from origin: GroupID,
        timeout: Duration,
        ask: (GroupID, Duration) async -> RequestOutcome
    ) async -> RequestOutcome

    // MARK: Restores

    /// Records a group's transfer sequence numbers in the cut.
    func noteLinks(of group: GroupID, state: any GroupState, at index: LogIndex, in cut: inout ConsistentCut) throws
    /// Records the event's transfer in the cut, if it has one.
    func noteTransfer(_ event: Event, of group: GroupID, at index: LogIndex, in cut: inout ConsistentCut)
    /// Gives every slot one group again after a recovery has lost transfers. Each state is in a transaction.
    func repairSlots(in states: [GroupID: any GroupState]) throws
}
