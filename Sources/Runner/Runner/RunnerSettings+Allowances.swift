import CommandLineClient
import CommandParsing
import Foundation
import JobKit
import JobSchema
import ProcessKit

/// The options that say what jobs may do. Each value is for all tenants, or with the prefix `TENANT=` for one.
extension RunnerSettings {
    typealias Entry = (tenant: String?, value: String)

    /// Before a folder, it lets all tenants use the same files.
    private static let sharing = "*="

    /// A path may have an equals sign too, but begins with a slash.
    static func entries(_ texts: [String]) -> [Entry] {
        texts.map { text in
            if text.hasPrefix(Self.sharing) { return (nil, String(text.dropFirst(Self.sharing.count))) }
            guard !text.hasPrefix("/"), let sign = text.firstIndex(of: "=") else { return (nil, text) }
            return (String(text[..<sign]), String(text[sign...].dropFirst()))
        }
    }

    var allowances: Allowances {
        var allowances = Allowances()
        func apply(_ texts: [String], _ change: (inout Allowances, String) -> Void) {
            for (tenant, value) in Self.entries(texts) {
                if let tenant {
                    change(&allowances.tenants[tenant, default: Allowances()], value)
                } else {
                    change(&allowances, value)
                }
            }
        }
        apply(self.commands) { $0.commands.append($1) }
        apply(self.hosts) { $0.hosts.append($1) }
        apply(self.folders) { $0.folders.append($1) }
        allowances.dividedFolders = self.folders.filter { $0.hasPrefix("/") }
        allowances.nodePaths = self.nodePaths
        apply(self.networkPlugins) { $0.networkPlugins.append($1) }
        apply(self.timeLimits) { $0.time = DurationArgument(parsing: $1)?.duration }
        apply(self.memoryLimits) { $0.megabytes = Int($1) }
        allowances.authorities = self.authorities
        allowances.environment = ProcessInfo.processInfo.environment
        return allowances
    }

    package var folderPaths: [String] { Self.entries(self.folders).map(\.value) }

    func validateAllowances() throws {
        func require(_ texts: [String], _ expected: String, _ isValid: (String) -> Bool) throws {
            for (text, entry) in zip(texts, Self.entries(texts)) where entry.tenant == "" || !isValid(entry.value) {
                throw ValidationError("'\(text)' is not valid. Use \(expected).")
            }
        }
        try require(self.commands + self.folders, "absolute paths of allowed commands and folders") {
            $0.hasPrefix("/") && !$0.split(separator: "/").contains("..")
        }
        try require(self.hosts, "a host like api.example.com, *.example.com or shop:8443") {
            !$0.isEmpty && !$0.contains("/")
        }
        try require(self.networkPlugins, "the id of a plug-in, like kafka") { PluginManifest.isID($0) }
        try require(self.timeLimits, "a time limit in whole seconds, like 90s, 10m or acme=1h") { text in
            DurationArgument(parsing: text).map { $0.milliseconds > 0 && $0.milliseconds % 1_000 == 0 } ?? false
        }
        try require(self.memoryLimits, "a memory limit of at least 16 megabytes, like 1024 or acme=4096") {
            (16...1 << 30).contains(Int($0) ?? 0)
        }
        try self.validateSeparation()
    }

    /// A tenant's folder that others can reach through a folder around it would only seem to be its own.
    private func validateSeparation() throws {
        let folders = Self.entries(self.folders).map { entry in
            (entry: entry, names: Share.resolved(entry.value).pathComponents)
        }
        for inner in folders {
            guard let tenant = inner.entry.tenant else { continue }
            for outer in folders where outer.entry.tenant != tenant && inner.names.starts(with: outer.names) {
                // Two tenants may be given the same folder on purpose.
                guard outer.entry.tenant == nil || outer.names != inner.names else { continue }
                throw ValidationError(
                    "Other tenants could reach the folder '\(inner.entry.value)' of '\(tenant)' through "
                        + "'\(outer.entry.value)'. Allow folders that do not contain each other."
                )
            }
        }
    }
}
