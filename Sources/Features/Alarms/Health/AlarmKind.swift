package import Alarms

/// What can go wrong. Each kind has a section of its name in `docs/runbook.md`.
package enum AlarmKind: String, CaseIterable, Sendable {
    case nodeDown = "node-down"
    case nodeAway = "node-away"
    case linkDown = "link-down"
    case siteLost = "site-lost"
    case quorumLost = "quorum-lost"
    case noLeader = "no-leader"
    case singleCopy = "single-copy"
    case replicaLag = "replica-lag"
    case diskStalled = "disk-stalled"
    case diskSpace = "disk-space"
    case shareUnavailable = "share-unavailable"
    case memoryHigh = "memory-high"
    case clockSkew = "clock-skew"
    case clockJump = "clock-jump"
    case certificateExpiry = "certificate-expiry"
    case recoveryKitStale = "recovery-kit-stale"
    case stateMismatch = "state-mismatch"
    case oldCopy = "old-copy"
    case fileDamage = "file-damage"
    case featureLevel = "feature-level"
    case levelKept = "level-kept"
    case runnerOutdated = "runner-outdated"
    case backupOld = "backup-old"
    case backupLogOld = "backup-log-old"
    case backupUnrestorable = "backup-unrestorable"
    case backupsGone = "backups-gone"
    case otherHistory = "other-history"
    case held
    case holdUnsaved = "hold-unsaved"
    case takeover
    case workSetAside = "work-set-aside"
    case groupsAdded = "groups-added"
    case incidents
    case timersOverdue = "timers-overdue"
    case schedulesOverdue = "schedules-overdue"
    case runsMissed = "runs-missed"
    case runFailed = "run-failed"
    case runsSkipped = "runs-skipped"
    case runOverdue = "run-overdue"
    case runSlow = "run-slow"
    case runsWaiting = "runs-waiting"
    case deadLetters = "dead-letters"
    case jobsUnattended = "jobs-unattended"
    case homeMoved = "home-moved"
    case subscriptionLag = "subscription-lag"
    case subscriptionFailing = "subscription-failing"
    case taskMail = "task-mail"
    case lakeStalled = "lake-stalled"
    case objectStore = "object-store"
    case directoryFailing = "directory-failing"
    case channelFailing = "channel-failing"
    case channelsDiffer = "channels-differ"
    case settingsDiffer = "settings-differ"
    case settingsUnusable = "settings-unusable"
    case retentionUnknown = "retention-unknown"
    case alarmStorm = "alarm-storm"
    case drillFailed = "drill-failed"
    /// Raised by a job, not by what nodes measure.
    case process
    case test

    /// For how many milliseconds a finding must last before it raises an alarm.
    var raiseDelay: Int64 {
        switch self {
        case .nodeDown, .siteLost, .diskStalled, .diskSpace, .certificateExpiry, .stateMismatch, .fileDamage: 0
        case .backupOld, .backupLogOld, .backupUnrestorable, .alarmStorm, .process, .test: 0
        case .oldCopy, .drillFailed, .takeover, .workSetAside: 0
        case .otherHistory: 0
        case .backupsGone: 2_000
        case .groupsAdded: 0
        case .quorumLost, .incidents, .held, .holdUnsaved: 2_000
        case .schedulesOverdue, .runsMissed, .runFailed, .subscriptionLag, .subscriptionFailing: 2_000
        case .runsSkipped, .runOverdue, .runSlow, .homeMoved: 2_000
        case .linkDown, .noLeader, .singleCopy, .clockSkew, .clockJump: 5_000
        case .lakeStalled, .objectStore, .shareUnavailable: 5_000
        case .replicaLag, .memoryHigh: 30_000
        case .runsWaiting, .deadLetters, .taskMail: 2_000
        case .timersOverdue, .jobsUnattended, .channelFailing: 60_000
        case .channelsDiffer: 300_000
        case .settingsDiffer, .settingsUnusable: 5_000
        case .retentionUnknown: 3_600_000
        case .recoveryKitStale: 5_000
        case .directoryFailing: 5_000
        case .nodeAway: 900_000
        case .featureLevel: 3_600_000
        case .levelKept, .runnerOutdated: 2_000
        }
    }

    /// What the person who is notified should do first.
    package var nextStep: String {
        switch self {
        case .nodeDown: "Check the machine and the node's log. Start it again, or replace it if its disk is gone."
        case .nodeAway: "Start the node again, or remove it from the cluster if it is permanently lost."
        case .linkDown: "Check the network and the firewall between the two nodes. Do not restart them."
        case .siteLost: "Check power and network at the site. Do not restart nodes at the other sites."
        case .quorumLost:
            "Check whether the other nodes still serve. If they do, repair the link; else see the runbook."
        case .noLeader: "Run 'thalweg top' and look for disk or clock alarms that prevent nodes from becoming leader."
        case .singleCopy: "Leave that node running, and bring another node back with its disk."
        case .replicaLag: "Check the node's disk and network, and send clients to other nodes meanwhile."
        case .diskStalled: "Check the disk with 'dmesg' and 'iostat -x 1'."
        case .diskSpace: "Free some space or enlarge the volume. Never delete files inside the data folder."
        case .shareUnavailable: "Mount the folder, or repair its server. The node then goes on by itself."
        case .memoryHigh: "Give the node more memory, or restart it while all other nodes are up."
        case .clockSkew: "Check the node's time service with 'chronyc tracking'."
        case .clockJump: "Check the date. If it is right, run 'thalweg cluster confirm-time'; else correct the clocks."
        case .certificateExpiry: "Renew it and reload the node. If it is the authority's, replace that."
        case .recoveryKitStale: "Run 'thalweg cluster recovery-kit FILE', and keep that file away from the cluster."
        case .stateMismatch: "Run 'thalweg cluster status'. With a majority the node repairs itself."
        case .oldCopy: "Keep clients away, and copy every node's data folder. Then follow the runbook."
        case .fileDamage: "Check the disk with 'smartctl -a', and the node's log for whether it repaired itself."
        case .featureLevel: "Finish the upgrade, so that all nodes run the same version."
        case .levelKept: "Run 'thalweg cluster upgrade --finish' once you will not go back to the old release."
        case .runnerOutdated: "Install the new package on its machine, and restart the runner."
        case .backupOld: "Look for the reason in the log, check the backup folder, and take a backup now."
        case .backupLogOld: "Check that node's backup location. Until it works, a restore from there loses recent work."
        case .backupUnrestorable: "Fix the cause, then run 'thalweg backup'. The new backup is verified at once."
        case .backupsGone: "Mount the backups' storage. If they are lost for good, run 'thalweg backup --anew'."
        case .otherHistory: "Choose: restore the backup that the alarm names, or run 'thalweg backup keep-history'."
        case .held: "Run 'thalweg hold'. Lift it only when no other copy of the cluster runs."
        case .holdUnsaved: "Repair the node's disk, and do not restart the node until this alarm has cleared."
        case .takeover: "Send clients to the new site, and keep them away from the old one."
        case .workSetAside: "Submit that work again where needed, then acknowledge the alarm, which clears it."
        case .groupsAdded: "Nothing. 'thalweg cluster plan' shows how the work moves to the other nodes."
        case .incidents: "Run 'thalweg incidents', fix the cause, then 'thalweg resolve'."
        case .timersOverdue: "Run 'thalweg top' and check whether the leader is overloaded."
        case .schedulesOverdue: "Run 'thalweg schedules' and look for broken ones; else check the leader's load."
        case .runsMissed: "Run 'thalweg schedules runs --state missed,failed', then back-fill or replay as needed."
        case .runFailed: "Run 'thalweg incidents', fix the cause, then resolve the incident or cancel the run."
        case .runsSkipped, .runSlow: "Run 'thalweg schedules runs --state running', and see what that run waits for."
        case .runOverdue: "Run 'thalweg schedules runs NAME', and see whether runs start and how they end."
        case .runsWaiting: "Run 'thalweg schedules', and see what the trigger or its running runs wait for."
        case .deadLetters: "Run 'thalweg schedules dead-letters', with --tenant if any, then fix the cause and replay."
        case .jobsUnattended: "Start a worker for this job type, or check the type's spelling."
        case .homeMoved: "Copy the files that runs need, then run 'thalweg runners set-home RUNNER --folder FOLDER'."
        case .subscriptionLag: "Run 'thalweg subscriptions show', and start or repair the subscriber."
        case .subscriptionFailing: "Run 'thalweg subscriptions show', fix the cause, then replay the dead letters."
        case .taskMail: "Correct the bundle 'thalweg-task-mail', and deploy it. The waiting mails are then sent."
        case .lakeStalled: "Run 'thalweg lake status', and repair the lake's storage before events expire."
        case .objectStore: "Run 'thalweg objects store' on that node, and check the bucket and its credentials."
        case .directoryFailing: "Start the directory server, or correct the 'ldap-' settings. Local users can log in."
        case .channelFailing: "Fix the receiver, then try it with 'thalweg alarms test'."
        case .channelsDiffer: "Give every node the same --alarms file and reload them."
        case .settingsDiffer: "Give the nodes the same value, with 'thalweg settings' or 'thalweg cluster setup'."
        case .settingsUnusable: "Give the node what it lacks, or change the setting with 'thalweg settings set'."
        case .retentionUnknown: "Set it with 'thalweg settings set', and restart the nodes."
        case .alarmStorm: "Run 'thalweg alarms' and look for the common cause."
        case .drillFailed: "Read the report, fix the cause, and run the drill again."
        case .process: "Do what the summary says, then acknowledge the alarm, which clears it."
        case .test: "Nothing: the channel works."
        }
    }

    package func finding(_ severity: Severity, _ source: String, _ summary: String) -> Finding {
        Finding(kind: rawValue, source: source, severity: severity, summary: summary)
    }
}
