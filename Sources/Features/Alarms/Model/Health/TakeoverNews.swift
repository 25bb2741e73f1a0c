package import Basics

/// The alarms that a takeover causes, for `HealthMonitor.submit`.
package enum TakeoverNews {
    /// What the node that has taken over submits. It does not know what the old main site has sent since they lost
    /// contact, and that site may never return.
    ///
    /// - Parameter earlier: the alarms that it remembers from before.
    package static func announcement(
        by node: NodeID,
        among members: [NodeFacts.Member],
        earlier: [AlarmRecord],
        at time: GroupTime
    ) -> [AlarmRecord] {
        let site = members.first { $0.node == node }?.site
        let text = (site.map { "Site \($0)" } ?? "Node \(node)") + " has taken over from the main site."
        let loss = " Work that had not reached it is lost."
        var absence = AlarmKind.nodeDown.finding(.warning, node.source, text)
        if let site, members.count(where: { $0.site == site }) > 1 {
            absence = AlarmKind.siteLost.finding(.warning, "site-\(site)", text)
        }
        // The old site has probably reported this one as lost.
        let ended = [absence, AlarmKind.quorumLost.finding(.critical, "cluster", text)].map { finding in
            cleared(raised(finding, at: time), at: time)
        }
        // It may also have cleared any open alarm, so those are sent again.
        let doubtful = earlier.filter { $0.isOpen && $0.isPresent && !$0.isWithoutQuorum }.map { open in
            var alarm = cleared(open, at: time)
            alarm.deliveries = open.deliveries.map { AlarmDelivery(of: alarm, to: $0.channel, at: time) }
            return alarm
        }
        return [raised(AlarmKind.takeover.finding(.critical, "cluster", text + loss), at: time)] + ended + doubtful
    }

    /// What a returning node submits if it had work that the new site lacks.
    ///
    /// - Parameter work: says how much.
    package static func workSetAside(_ work: String, by node: NodeID, in folder: String, at time: GroupTime)
        -> AlarmRecord
    {
        let text = "Node \(node) has set aside work that the takeover has lost: \(work). It is kept in '\(folder)'."
        return raised(AlarmKind.workSetAside.finding(.warning, node.source, text), at: time)
    }

    private static func raised(_ finding: Finding, at time: GroupTime) -> AlarmRecord {
        var alarm = AlarmRecord.blank
        alarm.name = finding.id
        alarm.finding = finding
        alarm.firstSeenAt = time
        alarm.lastSeenAt = time
        return alarm
    }

    private static func cleared(_ open: AlarmRecord, at time: GroupTime) -> AlarmRecord {
        var alarm = open
        alarm.isPresent = false
        alarm.clearedAt = time
        alarm.revision &+= 1
        return alarm
    }
}
