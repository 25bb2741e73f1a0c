import CommandParsing
import Foundation
import IdentityFeature
import LakeFeature
import Node
import ProcessKit
import Runner

/// What the jobs of a node's own runner must not read. Without logins, its programs could ask the API for all of it.
extension ServeCommand {
    private var keyPaths: [String] {
        let files = [
            runner.secretsKeyFile, backups.backupKeyFile, access.tlsKey, login.secretFile,
            ldap.secretFile, backups.backupCredentialsFile, (try? ClusterSettings.load(folder: data))?.certificates,
        ]
        return login.auth ? files.compactMap(\.self) : []
    }

    /// Absolute. A lake or backups in a folder that jobs are allowed are the operator's choice.
    var privatePaths: [String] {
        guard login.auth else { return [] }
        let copies = [backups.backupDir, backups.backupVerifyDir, lake.location].compactMap(\.self).filter { path in
            !path.contains("://") && !runner.settings.folderPaths.contains { OwnRunnerOptions.lies(path, in: $0) }
        }
        return ([data] + keyPaths + copies).map { URL(filePath: $0).absoluteURL.path } + leftBySetup
    }

    /// The recovery kit, and the folders of earlier nodes. After a restore, they have this cluster's keys and data.
    private var leftBySetup: [String] {
        let folders = [data, (try? ClusterSettings.load(folder: data))?.certificates].compactMap(\.self).map {
            URL(filePath: $0).absoluteURL.standardized
        }
        let earlier = folders.flatMap { folder in
            let parent = folder.deletingLastPathComponent()
            return Files.names(in: parent.path).filter { $0.hasPrefix("\(folder.lastPathComponent).old-") }
                .map { parent.appending(path: $0).path }
        }
        return earlier + ["\(folders[0].path).recovery-kit"]
    }

    func checkJobFolders() throws {
        for folder in runner.settings.folderPaths {
            guard let key = keyPaths.first(where: { OwnRunnerOptions.lies($0, in: folder) }) else { continue }
            throw ValidationError("'\(folder)' would give jobs access to '\(key)'. Allow a separate folder.")
        }
    }
}
