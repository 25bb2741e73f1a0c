/// Settings for when alarms are raised and who is notified.
package struct AlarmPolicy: Hashable, Sendable {
    /// How long a problem must stay away before its alarm clears. Multiplied by how often it appeared, up to ten.
    package var clearDelaySeconds: Int64 = 30
    /// More open incidents than this raise an alarm.
    package var openIncidents: Int64 = 10
    package var timerDelaySeconds: Int64 = 60
    package var jobWaitSeconds: Int64 = 600
    /// So many runs of a schedule that are skipped in a row raise an alarm.
    package var skippedRuns: Int64 = 3
    package var backupAgeSeconds: Int64 = 26 * 3_600
    package var backupLogAgeSeconds: Int64 = 300
    package var routes: [AlarmRoute] = []

    package init() {}
}

/// Which alarms go to a channel, and how often.
package struct AlarmRoute: Hashable, Sendable {
    package enum Audience: Hashable, Sendable {
        /// Notified of each change, reminded until the alarm is acknowledged, and protected from floods.
        case people
        /// A system that forgets alarms unless they are repeated, and does its own grouping.
        case aggregator
        /// Receives only pings, and raises its own alarm when they stop.
        case deadMan
    }

    package var channel: String
    package var audience: Audience
    package var minimumSeverity = Severity.info
    /// See `Finding.matches`; one has to match.
    package var patterns = ["*"]
    package var repeatSeconds: Int64

    package init(channel: String, audience: Audience) {
        self.channel = channel
        self.audience = audience
        repeatSeconds = audience == .people ? 4 * 3_600 : 60
    }

    /// The source of alarms about the channel itself.
    var source: String { "channel-\(channel)" }

    func failure(_ error: String) -> Finding {
        AlarmKind.channelFailing.finding(.warning, source, "The channel '\(channel)' fails: \(error)")
    }

    package func takes(_ finding: Finding) -> Bool {
        finding.severity >= minimumSeverity && finding.source != source && patterns.contains { finding.matches($0) }
    }
}
