import Glibc
import JobKit
import ProcessKit
import Synchronization

/// Keeps a job's program from the node's keys and data, and from the files of other tenants. Bubblewrap covers these
/// paths, and leaves the rest of the machine as it is.
struct Confinement {
    private static let env = "/usr/bin/env"
    private static let bubblewrap = ["/usr/bin/bwrap", "--unshare-user", "--cap-drop", "ALL", "--dev-bind", "/", "/"]
    private static let isAvailable =
        (try? ChildProcess(bubblewrap + ["/bin/true"], errors: "/dev/null"))?.waitForEnd(seconds: 60) == .exited(0)
    /// Has what the programs of each tenant but the default one see as /tmp.
    private static let scratch = Mutex<RunnerFolder?>(nil)

    /// Where the job's working directory is to be made; nil for the usual place.
    private(set) var temporaryFolder: String?
    private var hidden: [String] = []
    /// The tenant's own, which may lie below what is hidden.
    private var visible: [String] = []
    private var programs: [String] = []

    /// Nil if there is nothing to hide, or if the operator trusts this tenant with the program. Blocks.
    ///
    /// - Parameter named: the absolute paths in the program's texts.
    init?(of program: String, named: Set<String>, _ allowances: Allowances) throws {
        hidden = try (allowances.nodePaths + allowances.otherFolders).filter(Self.exists)
        visible = allowances.folders.filter { !allowances.dividedFolders.contains($0) }
        if let tenant = allowances.tenant {
            let folders = AllowedFolders(allowances)
            for folder in allowances.dividedFolders {
                // Without the right to write there, the tenant has no part of it.
                _ = try? folders.locate("\(folder)/\(TenantFolder.name(of: tenant))")
                hidden.append(folder)
                visible.append("\(folder)/\(TenantFolder.name(of: tenant))")
            }
            for path in named.sorted() where !allowances.commands.contains(where: { Self.lies(path, in: $0) }) {
                guard allowances.dividedFolders.contains(where: { Self.lies(path, in: $0) }) else { continue }
                visible += try folders.ownFolder(around: path).map { [$0] } ?? []
            }
            programs = allowances.commands + [program]
        } else {
            for folder in allowances.dividedFolders where Files.exists("\(folder)/\(TenantFolder.marks)") {
                hidden += ["\(folder)/\(TenantFolder.marks)"] + TenantFolder.all(in: folder)
            }
            hidden += Self.scratch.withLock { $0.map { [$0.path] } ?? [] }
            guard !hidden.isEmpty else { return nil }
        }
        guard Self.isAvailable else {
            try Self.checkIsTrusted(with: program, allowances)
            return nil
        }
        // env would take it for a variable.
        guard !program.contains("=") else { throw JobFailure.invalid("Rename \(quoted(program)): it has a '='") }
        temporaryFolder = try allowances.tenant.map(Self.temporaryFolder)
    }

    /// What does not respond cannot be covered. A job that waited for it would hold up the stop of its node.
    private static func exists(_ path: String) throws -> Bool {
        if let exists = Share.ask(path, seconds: 10, { Files.exists(path) }) { return exists }
        throw JobFailure("NOT_STARTED", "\(quoted(path)) does not respond, so it cannot be hidden. Check its share")
    }

    private static func checkIsTrusted(with program: String, _ allowances: Allowances) throws {
        guard allowances.nodePaths.isEmpty else { throw JobFailure.nodeIsExposed(to: "Programs") }
        guard (try? AllowedCommands(allowances.ownCommands).path(of: program)) == nil else { return }
        throw JobFailure.notAllowedHere(
            "\(quoted(program)) could read the files of other tenants, because bubblewrap does not work for this "
                + "runner. Install it, or trust this tenant with the program: --allow-command TENANT=PATH"
        )
    }

    private static func temporaryFolder(of tenant: String) throws -> String {
        let folder = try scratch.withLock { root in
            // Clean-ups delete old folders.
            if root.map({ Files.exists($0.home) }) != true { root = try RunnerFolder() }
            return "\(root?.home ?? "")/\(TenantFolder.name(of: tenant))"
        }
        try Files.makeFolder(folder)
        return folder
    }

    private static func lies(_ path: String, in folder: String) -> Bool {
        AllowedFolders.names(in: path).starts(with: AllowedFolders.names(in: folder))
    }

    private static func real(_ path: String) -> String? {
        guard let pointer = realpath(path, nil) else { return nil }
        defer { free(pointer) }
        return String(cString: pointer)
    }

    /// - Parameters:
    ///   - directory: its working directory.
    ///   - names: the variables that the job has chosen.
    func apply(to program: inout KeptProgram, home: String, directory: Descriptor, variables names: Set<String>) {
        // A variable like LD_PRELOAD must take effect only inside, and values must not appear among the arguments.
        program.environment = program.environment.map {
            names.contains(String($0.prefix { $0 != "=" })) ? "_\($0)" : $0
        }
        let restored = (names.sorted().map { "-u _\($0)" } + names.sorted().map { "\($0)=${_\($0)}" })
        let start = Self.real("/proc/self/fd/\(directory.number)") ?? home
        // Bubblewrap outlives a SIGTERM, so that the program has its time to end.
        program.arguments =
            [Self.env, "--ignore-signal=TERM"] + Self.bubblewrap + mounts(home: home) + ["--chdir", start, "--"]
            + [Self.env, "--default-signal=TERM"] + (names.isEmpty ? [] : ["-S", restored.joined(separator: " ")])
            + [program.path] + program.arguments.dropFirst()
        program.path = Self.env
    }

    private func mounts(home: String) -> [String] {
        func resolved(_ paths: [String]) -> [String] { Set(paths.compactMap(Self.real)).sorted() }
        func isBelow(_ path: String, _ folders: [String]) -> Bool {
            folders.contains { $0 != path && Self.lies(path, in: $0) }
        }
        var mounts: [String: [String]] = [:]
        if let own = temporaryFolder {
            for path in resolved(["/tmp", "/var/tmp", SystemText.environment("TMPDIR") ?? "/tmp"]) {
                mounts[path] = ["--bind", own]
            }
        }
        let covered = mounts.keys + resolved(hidden)
        for (paths, option) in [(programs, "--ro-bind"), (visible + [home], "--bind")] {
            for path in resolved(paths) where isBelow(path, covered) { mounts[path] = [option, path] }
        }
        var sealing: [String] = []
        for path in resolved(hidden) where !isBelow(path, covered) || isBelow(path, resolved(programs + visible)) {
            // A mount point cannot be renamed, which would uncover the path for the next job.
            let names = AllowedFolders.names(in: path)
            for above in names.indices.dropFirst().map({ "/" + names[..<$0].joined(separator: "/") })
            where mounts[above] == nil && !isBelow(above, covered) && access("\(above)/..", W_OK) == 0 {
                mounts[above] = ["--dev-bind", above]
            }
            // Neither listing nor writing succeeds, so that no script takes a folder for empty.
            let isFolder = Files.exists("\(path)/.")
            mounts[path] = isFolder ? ["--perms", "0111", "--tmpfs"] : ["--ro-bind", "/dev/null"]
            if isFolder { sealing += ["--remount-ro", path] }
        }
        return mounts.sorted { $0.key < $1.key }.flatMap { $0.value + [$0.key] } + sealing
    }
}
