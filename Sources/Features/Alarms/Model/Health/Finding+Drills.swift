import Basics

extension Finding {
    private static let drillSuffix = "-drill"

    /// A drill's alarm has its own id. So a node that stays away for too long raises a new alarm, which is real.
    package static func nodeDown(_ member: NodeFacts.Member, _ text: String, isDrill: Bool) -> Finding {
        AlarmKind.nodeDown.finding(
            member.isVoter ? .critical : .warning,
            member.node.source + (isDrill ? drillSuffix : ""),
            (isDrill ? "This is a drill. " : "") + text
        )
    }

    /// Whether a drill has caused it on purpose.
    package var isDrill: Bool { isOf(.nodeDown) && source.hasSuffix(Self.drillSuffix) }
}
