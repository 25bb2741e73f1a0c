import Basics
import Glibc
import HTTPAPI
import PluginHost
import Plugins
import ProcessKit
import StateMachine
import System

/// Installs what is placed in `--plugins`. It polls once a second, because network folders announce no changes.
struct PluginFolder: Service {
    let path: String
    let backend: Backend
    let logger: Logger

    func run() async throws {
        try? await untilStopRequested {
            // By name: the stamps of the last poll, and those that have been handled.
            var (earlier, handled) = ([String: Int](), [String: Int]())
            while true {
                let stamps = try await onOwnThread { self.stamps() }
                // Only what has not changed for a second, so that a partial copy is not taken for a damaged package.
                for (name, stamp) in stamps where earlier[name] == stamp && handled[name] != stamp {
                    if (try? await self.take(name)) != nil { handled[name] = stamp }
                }
                for name in handled.keys where stamps[name] == nil {
                    if (try? await self.reject(name, because: nil)) != nil { handled[name] = nil }
                }
                earlier = stamps
                try await Task.sleep(for: .seconds(1))
            }
        }
    }

    private var call: Call { ProtocolClient(of: self.backend, address: nil).call(headers: HeaderList()) }

    /// For each folder and zip file, a number that changes with its content.
    private func stamps() -> [String: Int] {
        var stamps: [String: Int] = [:]
        for name in Files.names(in: self.path) where !name.hasPrefix(".") && name != "lost+found" {
            var (top, hasher) = (stat(), Hasher())
            guard let entry = try? Files.absolute("\(self.path)/\(name)"), stat(entry, &top) == 0 else { continue }
            func add(_ path: String, _ facts: stat) {
                hasher.combine(path)
                hasher.combine([Int(facts.st_size), facts.st_ctim.tv_sec, facts.st_ctim.tv_nsec])
            }
            let isFolder = top.st_mode & S_IFMT == S_IFDIR
            guard isFolder || name.lowercased().hasSuffix(".zip") else { continue }
            add(entry, top)
            if isFolder { Files.walk(entry, add) }
            stamps[name] = hasher.finalize()
        }
        return stamps
    }

    /// - Throws: if it is worth trying again, as when the cluster has no leader.
    private func take(_ name: String) async throws {
        let (call, entry) = (self.call, "\(self.path)/\(name)")
        let (row, zip): (PluginRecord, [UInt8])
        do {
            let content = try await Call.inPackageLane { try PluginPackage(path: entry) }
            row = try await call.checkPackage { content }
            zip = try await Call.inPackageLane { try content.zipped() }
        } catch {
            if (error as? Problem)?.status == 503 { throw error }
            return try await self.reject(name, because: (error as? Problem)?.detail ?? "\(error)")
        }
        try await self.reject(name, because: nil)
        let rows = try await call.pluginRows()
        // Otherwise each restart would make it the version that was installed last.
        guard !rows.contains(where: { $0.digest == row.digest }) else { return }
        guard rows.count < InstallPlugin.packageLimit else {
            return self.logger.warning(
                "there are too many packages to install a plug-in",
                metadata: ["path": "\(entry)"]
            )
        }
        try await call.install(row, zip: zip)
        self.logger.notice("installed a plug-in", metadata: ["id": "\(row.pluginID)", "version": "\(row.version)"])
    }

    /// Records why an entry is not a valid plug-in; nil clears that.
    private func reject(_ name: String, because reason: String?) async throws {
        let call = self.call
        guard let reason else {
            guard try await call.pluginRows(where: "pluginId", is: name).contains(where: { $0.standing == .rejected })
            else { return }
            _ = try await call.submitAsNode(RemovePlugin(name, version: ""))
            return
        }
        var row = PluginRecord.blank
        (row.pluginID, row.standing, row.reason) = (name, .rejected, Problem.shortened(reason, to: 1_000))
        _ = try await call.submitAsNode(InstallPlugin(row))
        self.logger.warning("rejected a plug-in", metadata: ["name": "\(name)", "reason": "\(reason)"])
    }
}
