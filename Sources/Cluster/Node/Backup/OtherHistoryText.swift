import BackupCore
import Basics
package import Gateway

extension NodeContext {
    /// What the status's `otherHistories` mean, and the steps for both choices; nil without any.
    package func otherHistoryText(of status: BackupStatus) -> String? {
        guard let other = status.otherHistories.first else { return nil }
        let count = status.otherHistories.count
        let more = count > 1 ? ". 'thalweg backup list' names \(count - 1) more" : ""
        return "its backups have work until \(other.until.text) that this server lacks, as after a revert. To go on "
            + "without it, run 'thalweg backup keep-history'. To get it back, "
            + steps(toRestore: RestoredOptions.quoted("\(status.directory)/\(other.backup)")) + more
    }

    /// They bring back the same kind of installation: a bare `restore` has no key, and makes a single server.
    private func steps(toRestore backup: String) -> String {
        let keyFile = configuration.backups?.keyFile
        if keyFile?.isInKit == true {
            return "run 'thalweg cluster setup --admin NAME --restore \(backup) --kit KIT --set-aside' on this node, "
                + "and join the others as it says"
        }
        let key = keyFile?.path.map { " --backup-key-file \(RestoredOptions.quoted($0))" } ?? ""
        let command = "thalweg restore --from \(backup) --data DATA\(key)"
        guard link != nil else { return "stop the server, move its data away, and run '\(command)'" }
        return "stop all nodes, move their data away, run '\(command) --new-ca CA --certs CERTS --address HOST:PORT' "
            + "on this node, and join the others as it says"
    }
}
