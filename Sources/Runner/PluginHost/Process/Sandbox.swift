import BuiltInJobs
import CJobs
import Glibc
import JobKit
import JobSchema
import ProcessKit

/// Makes the command that starts a plug-in, inside bubblewrap if that works on this machine.
package enum Sandbox {
    private static let searchPath = ["/usr/local/bin", "/usr/bin", "/bin"]
    /// What interpreters and shared libraries need.
    private static let systemPaths = [
        "/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/etc/alternatives", "/etc/ld.so.cache", "/etc/localtime",
        "/etc/ssl/certs",
    ]
    private static let networkPaths = ["/etc/resolv.conf", "/etc/hosts", "/etc/nsswitch.conf"]

    private static let isolation =
        ["--unshare-all", "--die-with-parent", "--cap-drop", "ALL", "--dev", "/dev"] + readOnly(systemPaths)

    /// It is tried once, because containers and hardened services often forbid the namespaces that it needs. Where
    /// parts of /proc are covered, as under systemd, the kernel mounts no new one, and plug-ins run without.
    private static let bubblewrap: [String]? = find("bwrap").flatMap { path in
        [[path] + isolation + ["--proc", "/proc"], [path] + isolation].first { command in
            let child = try? ChildProcess(command + ["/bin/true"], errors: "/dev/null")
            return child?.waitForEnd(seconds: 60) == .exited(0)
        }
    }

    /// The first call blocks.
    package static var isAvailable: Bool { bubblewrap != nil }

    private static func readOnly(_ paths: [String]) -> [String] { paths.flatMap { ["--ro-bind-try", $0, $0] } }

    private static func find(_ name: String) -> String? {
        (name.hasPrefix("/") ? [name] : searchPath.map { "\($0)/\(name)" }).first { access($0, X_OK) == 0 }
    }

    /// Refuses a plug-in that needs more than a runner allows. Hosts are checked with each request.
    ///
    /// - Throws: `JobFailure`.
    static func check(_ manifest: PluginManifest, against allowances: Allowances) throws {
        let needs = manifest.needs
        guard !needs.network || allowances.hosts.contains("*") || allowances.networkPlugins.contains(manifest.id) else {
            throw JobFailure.notAllowed(
                "It opens its own sockets. Start the runner with --allow-plugin-network \(manifest.id), and with "
                    + "--allow-host for each of its servers"
            )
        }
        guard allowances.nodePaths.isEmpty || isAvailable else { throw JobFailure.nodeIsExposed(to: "Plug-ins") }
        for folder in needs.folders { _ = try AllowedFolders(allowances).locate(folder).openFolder() }
    }

    /// - Parameters:
    ///   - files: the folder with the package's files.
    ///   - home: an empty folder that it may write to.
    static func program(of manifest: PluginManifest, files: String, home: String) throws -> KeptProgram {
        guard let name = manifest.command.first else { throw PluginError("The plug-in has no 'command'") }
        let isOwn = name.contains("/") && !name.hasPrefix("/")
        guard let path = isOwn ? name : find(name) else {
            throw PluginError(
                "The program \(quoted(name)) is not in \(searchPath.joined(separator: ":")). Install it on this "
                    + "machine, or write ./NAME for a file of the plug-in"
            )
        }
        var (words, visibleHome) = ([path] + manifest.command.dropFirst(), home)
        if let bubblewrap {
            var options = ["--ro-bind", files, "/plugin", "--bind", home, "/tmp", "--chdir", "/plugin"]
            if manifest.needs.network { options += ["--share-net"] + readOnly(networkPaths) }
            options += manifest.needs.folders.flatMap { ["--bind", $0, $0] }
            options += manifest.needs.folders.flatMap(TenantFolder.all).flatMap { ["--tmpfs", $0] }
            // The root and /dev are in memory, which no limit would count.
            options += ["--remount-ro", "/dev", "--remount-ro", "/", "--"]
            (words, visibleHome) = (bubblewrap + options + words, "/tmp")
        }
        let environment = [
            "PATH=" + searchPath.joined(separator: ":"), "HOME=\(visibleHome)", "TMPDIR=\(visibleHome)", "LANG=C.UTF-8",
            "PYTHONDONTWRITEBYTECODE=1", "THALWEG_PLUGIN=\(manifest.id)",
        ]
        var program = KeptProgram(path: words[0], arguments: words, environment: environment, input: [])
        var most = rlimit()
        getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &most)
        program.limits.open_files = min(UInt64(manifest.limits.openFiles), UInt64(most.rlim_max))
        program.limits.file_bytes = UInt64(manifest.limits.fileMegabytes) << 20
        return program
    }
}
