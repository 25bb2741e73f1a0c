import Basics
import Gateway

extension BackupStatus {
    func metricsText(now: WallTime) -> String {
        let newest = backups.last
        // Infinite without a backup, so that a rule on the age also fires when there has never been one.
        func age(_ time: WallTime?) -> String { time.map { "\(max(0, now - $0) / 1_000)" } ?? "+Inf" }
        let reach = newest.map { max($0.time, archivedUntil ?? .min) }
        let isFailing = failure != nil || archiveFailure != nil || areGone
        return [
            ("age_seconds", "Age of this node's newest backup.", age(newest?.time)),
            ("log_age_seconds", "How much recent work a restore would lose.", age(reach)),
            ("size_bytes", "Size of the newest backup without its log.", "\(newest?.byteCount ?? 0)"),
            ("failing", "1 if the last backup or archiving of the log failed.", isFailing ? "1" : "0"),
            (
                "verified_age_seconds", "Age of the last point that a trial restore reached.",
                age(verification?.until)
            ),
            (
                "restore_seconds", "How long that restore took.",
                "\(Double(verification?.milliseconds ?? 0) / 1_000)"
            ),
            ("unrestorable", "1 if the last trial restore failed.", verificationFailure == nil ? "0" : "1"),
        ].map { NodeMetrics.gauge("thalweg_backup_\($0.0)", help: $0.1, [("", $0.2)]) }.joined()
    }
}
