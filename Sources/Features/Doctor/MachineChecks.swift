import Glibc
import Node
import PluginHost
import ProcessKit

/// Checks of the machine that this process runs on. All of them block.
enum MachineChecks {
    /// What jobs load or start only when they need it: a file, who needs it, and its Debian package.
    private static let libraries = [
        ("libpq.so.5", "PostgreSQL connections", "libpq5"),
        ("libodbc.so.2", "ODBC and MariaDB connections", "libodbc2 odbc-mariadb"),
        ("libodbcinst.so.2", "ODBC and MariaDB connections", "libodbcinst2"),
        ("libarchive.so.13", "archives, workbooks and plug-ins", "libarchive13"),
        ("libxml2.so.2", "checks of XML against an XSD", "libxml2"),
        ("libgmime-3.0.so.0", "mailboxes", "libgmime-3.0-0"),
        ("libcurl.so.4", "FTPS and WebDAV connections", "libcurl4"),
        ("libssh.so.4", "SFTP and SSH connections", "libssh-4"),
    ]
    private static let files = [
        ("/usr/bin/python3", "the shipped plug-ins and SMB connections", "python3"),
        ("/usr/bin/pdfunite", "merged PDF files", "poppler-utils"),
        ("/usr/bin/gpg", "OpenPGP", "gpg"),
        ("/usr/bin/gpg-agent", "private OpenPGP keys", "gpg-agent"),
        ("/usr/bin/bwrap", "the sandbox of plug-ins", "bubblewrap"),
        ("/usr/share/zoneinfo/Europe/Berlin", "time zones", "tzdata"),
        ("/etc/ssl/certs/ca-certificates.crt", "HTTPS requests", "ca-certificates"),
    ]
    private static let slowSync = Duration.milliseconds(50)
    private static let fewestFiles: rlim_t = 16_384

    static func software() -> [Diagnosis] {
        var missing = libraries.filter { dlopen($0.0, RTLD_LAZY | RTLD_LOCAL) == nil }
        missing += files.filter { access($0.0, R_OK) != 0 }
        let python = getenv("THALWEG_PDF_PYTHON").map { String(cString: $0) } ?? "/usr/bin/python3"
        let finding = "import importlib.util as u, sys; sys.exit(not u.find_spec('weasyprint'))"
        let probe = try? ChildProcess([python, "-I", "-c", finding], errors: "/dev/null")
        if probe?.waitForEnd(seconds: 60) != .exited(0) { missing.append(("WeasyPrint", "PDF jobs", "weasyprint")) }
        // Its licence keeps it out of this process.
        let loading = ["/usr/bin/python3", "-I", "-c", "import ctypes; ctypes.CDLL('libsmbclient.so.0')"]
        if (try? ChildProcess(loading, errors: "/dev/null"))?.waitForEnd(seconds: 60) != .exited(0) {
            missing.append(("libsmbclient.so.0", "SMB connections", "libsmbclient"))
        }
        var found = missing.map { file, users, package in
            Diagnosis("libraries", "This machine lacks \(file), for \(users).", fix: "apt-get install \(package)")
        }
        if access("/usr/bin/bwrap", X_OK) == 0, !Sandbox.isAvailable {
            let fix = "Allow user namespaces (sysctl user.max_user_namespaces, and the container's security profile)."
            found.append(Diagnosis("sandbox", "Bubblewrap does not work here, so jobs have no sandbox.", fix: fix))
        }
        return found
    }

    static func disk(_ folder: String) -> [Diagnosis] {
        var found: [Diagnosis] = []
        if let space = DataFolder.space(at: folder) {
            found += freeSpace(space.available, of: space.total, "The disk of '\(folder)'")
        }
        do {
            let time = try syncTime(in: folder)
            guard time > slowSync else { return found }
            let problem = "A sync in '\(folder)' takes \(Int(time / .milliseconds(1))) ms. Every command waits for one."
            return found + [Diagnosis("sync", problem, fix: "Move the data folder to a local SSD that is not busy.")]
        } catch {
            let fix = "Check that the folder exists, and run this as the server's user."
            return found + [Diagnosis("sync", "Cannot write to '\(folder)': \(error).", fix: fix)]
        }
    }

    static func freeSpace(_ available: UInt64, of total: UInt64, _ subject: String) -> [Diagnosis] {
        guard available < min(max(total / 10, 1 << 30), 10 << 30) else { return [] }
        let fix = "Enlarge it, or shorten --history-retention. Never delete files inside the data folder."
        return [Diagnosis("space", "\(subject) has only \(available >> 20) MiB free.", fix: fix)]
    }

    /// A server raises its soft limit to the hard one.
    static func openFiles(_ subject: String) -> [Diagnosis] {
        var limit = rlimit()
        getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        let open = Files.names(in: "/proc/self/fd").count
        guard limit.rlim_max < fewestFiles || rlim_t(open) > limit.rlim_cur / 10 * 8 else { return [] }
        let fix = "Raise the limit to 65536, with LimitNOFILE in the unit or 'ulimit -n', and look for idle clients."
        return [Diagnosis("open-files", "\(subject) may open \(limit.rlim_max) files, and has \(open) open.", fix: fix)]
    }

    /// The median of a few small appends.
    private static func syncTime(in folder: String) throws -> Duration {
        var path = Array("\(folder)/.doctor-XXXXXX".utf8CString)
        let file = mkstemp(&path)
        guard file >= 0 else { throw SystemFailure.system("create a file") }
        unlink(path)
        defer { close(file) }
        let block = [UInt8](repeating: 1, count: 4_096)
        let times = try (0..<15).map { _ in
            try ContinuousClock().measure {
                guard write(file, block, block.count) == block.count, fdatasync(file) == 0 else {
                    throw SystemFailure.system("sync a file")
                }
            }
        }
        return times.sorted()[times.count / 2]
    }
}
