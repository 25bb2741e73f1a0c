package import BackupCore
import Foundation
import Gateway
import JSON

extension DataFolder {
    /// Keeps the options of this start, so that a recovery can print them.
    package func record(serveArguments: [String], roles: OptionRoles) throws {
        let bytes = RecordedOptions(ofThisProcess: serveArguments, roles: roles).encoded()
        guard (try? Self.readFile("\(path)/\(RecordedOptions.fileName)", limit: bytes.count)) != bytes else { return }
        try Self.writeDurably(bytes, to: RecordedOptions.fileName, in: path)
    }

    /// The options of a folder's last start, or of the node that it was restored from; nil if none were recorded.
    package static func lastOptions(in folder: String) throws -> [String: [String]]? {
        try RecordedOptions.load(folder: folder)?.words
    }
}

extension RecordedOptions {
    init(ofThisProcess arguments: [String], roles: OptionRoles) {
        self.init(
            arguments: arguments,
            folder: FileManager.default.currentDirectoryPath,
            roles: roles,
            environment: ProcessInfo.processInfo.environment
        )
    }

    /// Those of a data folder's last start; nil if that was with a release that recorded none.
    static func load(folder: String) throws -> RecordedOptions? {
        try DataFolder.readFile("\(folder)/\(fileName)", limit: 4 << 20).map { try RecordedOptions(decoding: $0) }
    }

    /// Reports how to start a restored folder, and writes its `thalweg.env`. The data is usable without the options,
    /// so a failure is only reported.
    static func apply(
        _ load: () throws -> RecordedOptions?,
        to data: String,
        as founder: ClusterSettings?,
        roles: OptionRoles,
        isTrial: Bool = false,
        noting report: inout JSONObject
    ) {
        let folder = (try? ClusterSettings.absolute(data)) ?? data
        let node = founder.map { RestoredOptions.Founder(host: $0.address.host, certificates: $0.certificates) }
        func adapted(_ options: RecordedOptions) -> RestoredOptions {
            var restored = RestoredOptions(options, data: folder, founder: node, roles: roles)
            restored.hasBackupFolder = restored.backupFolder.map { $0.hasPrefix("/") && access($0, F_OK) == 0 } ?? false
            if isTrial { restored.leavePorts { PortProbe.obstacle(host: "127.0.0.1", port: $0) == nil } }
            return restored
        }
        var options = adapted(RecordedOptions(arguments: [], folder: folder, roles: roles))
        let all = "all options of 'thalweg serve', above all --auth and those of TLS"
        var toSupply = ["\(all): they were not recorded"]
        report.set("configuration", .null)
        do {
            if var recorded = try load() {
                if isTrial { recorded.remove(where: roles.isOriginals) }
                options = adapted(recorded)
                try DataFolder.writeDurably(options.environmentFile, to: "thalweg.env", in: folder)
                try DataFolder.writeDurably(recorded.encoded(), to: fileName, in: folder)
                report.set("configuration", .string("\(folder)/thalweg.env"))
                toSupply = options.toSupply
            }
        } catch {
            toSupply = ["\(all): \(error)"]
        }
        report.set("startCommand", .array(options.command.map { .string($0) }))
        report.set("url", options.url.map { .string($0) } ?? .null)
        report.set("toSupply", .array(toSupply.map { .string($0) }))
    }
}
