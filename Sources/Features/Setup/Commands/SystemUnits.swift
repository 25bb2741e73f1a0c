import ClusterCertificates
import CommandLineClient
import Glibc
import ProcessKit

/// The units of the node and the runner, as the package installs them.
struct SystemUnits {
    /// The runner's user cannot read the node's folders.
    static let runnerAuthorityFile = "/etc/thalweg-ca.pem"
    static let nodeFile = "/etc/thalweg/thalweg.env"
    private static let runnerFile = "/etc/thalweg/runner.env"
    private static let portsFile = "/etc/systemd/system/thalweg.service.d/low-ports.conf"
    private static let portsText = """
        # Written by 'thalweg cluster setup', because the node has a port below 1024.
        [Service]
        CapabilityBoundingSet=CAP_NET_BIND_SERVICE
        AmbientCapabilities=CAP_NET_BIND_SERVICE
        # In a user namespace, the capability would not apply to the machine's network.
        PrivateUsers=no

        """

    let owner: (user: uid_t, group: gid_t)
    /// As it was before set-up.
    private let node: EnvironmentFile

    init() throws {
        guard Files.exists("/run/systemd/system"), let user = getpwnam("thalweg")?.pointee else {
            throw ClientFailure.usage("this machine has no unit for Thalweg; install the package, or give --data")
        }
        guard geteuid() == 0 else { throw ClientFailure.usage("only root can set up the units; use sudo, or --data") }
        owner = (user.pw_uid, user.pw_gid)
        node = try EnvironmentFile(Self.nodeFile)
    }

    var data: String? { node["THALWEG_DATA"] }
    var hasRunner: Bool { Files.exists(Self.runnerFile) }
    var runnerToken: String? { (try? EnvironmentFile(Self.runnerFile))?["THALWEG_TOKEN"] }

    func hasVariable(_ name: String) -> Bool { node[name] != nil }

    /// Whether the unit's sandbox lets the node write to a folder.
    func mayWrite(to path: String) throws -> Bool {
        let listed = try CommandResult.of(["systemctl", "show", "--value", "--property=ReadWritePaths", "thalweg"])
        let folders = listed.output.split(whereSeparator: \.isWhitespace).map { $0.drop { $0 != "/" } }
        let parts = path.split(separator: "/")
        return (folders + ["/var/lib/thalweg"]).contains { parts.starts(with: $0.split(separator: "/")) }
    }

    /// The unit's `--host` and `--port`.
    var listenerArguments: [String] {
        [("--host", "THALWEG_HOST"), ("--port", "THALWEG_PORT")].compactMap { option, variable in
            node[variable].map { "\(option)=\($0)" }
        }
    }

    /// The other options that it gives to `serve`.
    func arguments() throws -> [String] {
        let options = node["THALWEG_OPTIONS"] ?? ""
        guard !options.contains(where: "\"'\\".contains) else {
            throw SetupFailure(
                "THALWEG_OPTIONS in \(Self.nodeFile) has quotes. Remove those options there, and give them after '--'"
            )
        }
        return options.split(whereSeparator: \.isWhitespace).map(String.init)
    }

    /// - Parameter areOptionsMoved: whether the data folder remembers the unit's options now. There they do not outrank
    ///   the cluster's settings.
    /// - Returns: whether the file has changed.
    func configureNode(host: String, port: Int, areOptionsMoved: Bool) throws -> Bool {
        var file = node
        file["THALWEG_HOST"] = host
        file["THALWEG_PORT"] = "\(port)"
        // This one must outlast the data folder.
        if areOptionsMoved { file["THALWEG_OPTIONS"] = "--require-cluster" }
        guard file != node else { return false }
        if !Files.exists(Self.nodeFile + ".before-setup") { try node.save(as: Self.nodeFile + ".before-setup") }
        try file.save(as: Self.nodeFile)
        return true
    }

    /// Grants or withdraws the permission to listen on ports below 1024.
    ///
    /// - Returns: whether the unit has changed.
    func allowLowPorts(_ isAllowed: Bool) throws -> Bool {
        let hasChanged = (Files.text(Self.portsFile) == Self.portsText) != isAllowed
        if hasChanged, isAllowed {
            try Files.makeFolder("/etc/systemd/system/thalweg.service.d")
            try CertificateFolder.write(Self.portsText, to: Self.portsFile, isSecret: false)
        } else if hasChanged {
            unlink(Self.portsFile)
        }
        // An interrupted run may have written the file without this.
        if hasChanged || isAllowed { try systemctl("daemon-reload") }
        return hasChanged
    }

    func save(runnerToken: String) throws {
        guard runnerToken.wholeMatch(of: /[A-Za-z0-9_]+/) != nil else {
            throw SetupFailure("The runner's token is malformed")
        }
        var file = try EnvironmentFile(Self.runnerFile)
        file["THALWEG_TOKEN"] = runnerToken
        try file.save(as: Self.runnerFile)
    }

    func stopNode() throws { try systemctl("stop", "thalweg") }

    func startNode(isRestart: Bool) throws {
        try systemctl("enable", "thalweg")
        try systemctl(isRestart ? "restart" : "start", "thalweg")
    }

    /// Does nothing unless the runner has a token.
    func startRunner(server: LocalServer, authority: String) throws {
        guard runnerToken != nil else { return }
        let text = server.hasOtherCertificate ? server.authorityFile.flatMap(Files.text) : authority
        if let text {
            try Files.write(text.utf8, to: Self.runnerAuthorityFile)
            chmod(Self.runnerAuthorityFile, 0o644)
        }
        var file = try EnvironmentFile(Self.runnerFile)
        file["THALWEG_URL"] = server.localURL
        file["THALWEG_CA_FILE"] = text.map { _ in Self.runnerAuthorityFile }
        try file.save(as: Self.runnerFile)
        try systemctl("enable", "thalweg-runner")
        try systemctl("restart", "thalweg-runner")
    }

    /// The end of the node's log, if it is not running.
    func nodeFailure() throws -> String? {
        if try CommandResult.of(["systemctl", "is-active", "--quiet", "thalweg"]).isSuccess { return nil }
        return try CommandResult.of(["journalctl", "--unit=thalweg", "--lines=10", "--output=cat"]).output
    }

    private func systemctl(_ arguments: String...) throws {
        try CommandResult.require(["systemctl"] + arguments, seconds: 120)
    }
}
