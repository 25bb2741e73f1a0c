import Basics
import Glibc
import ProcessKit

/// A systemd service. Only systemd applies its files, so a restart in place does not.
package struct ServiceUnit {
    private static let folders = ["/etc", "/run", "/usr/local/lib", "/usr/lib"].map { "\($0)/systemd/system" }

    /// Without `.service`.
    package let name: String

    package init(_ name: String) { self.name = name }

    /// Nil unless systemd has started this very process.
    static var own: ServiceUnit? {
        guard SystemText.environment("SYSTEMD_EXEC_PID") == "\(getpid())",
            let group = Files.text("/proc/self/cgroup")?.split(whereSeparator: { $0 == "/" || $0 == "\n" })
                .last(where: { $0.hasSuffix(".service") })
        else { return nil }
        return ServiceUnit(String(group.dropLast(".service".count)))
    }

    /// Of its files and their environment files. By content where that can be read, since a package rewrites them.
    var digest: String {
        let parts = texts + environmentFiles.map { Files.text($0) ?? "\(Self.changeTime(of: $0) ?? 0)" }
        return Digest.hexadecimal(Digest.of(Array(parts.joined(separator: "\0").utf8)))
    }

    /// When an environment file was last changed, in milliseconds since 1970.
    package var environmentChangedAt: Int64? { environmentFiles.compactMap(Self.changeTime).max() }

    private var texts: [String] {
        let paths = Self.folders.flatMap { folder in
            let file = "\(folder)/\(name).service"
            return [file]
                + Files.names(in: "\(file).d").filter { $0.hasSuffix(".conf") }.sorted().map { "\(file).d/\($0)" }
        }
        return paths.compactMap { Files.text($0) }
    }

    private var environmentFiles: [String] {
        let key = "EnvironmentFile="
        return texts.flatMap { $0.split(separator: "\n") }.filter { $0.hasPrefix(key) }
            .map { String($0.dropFirst(key.count).drop { $0 == "-" }) }
    }

    private static func changeTime(of path: String) -> Int64? {
        var facts = stat()
        guard stat(path, &facts) == 0 else { return nil }
        return Int64(facts.st_mtim.tv_sec * 1_000 + facts.st_mtim.tv_nsec / 1_000_000)
    }
}
