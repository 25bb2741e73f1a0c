import CommandLineClient
import Gateway
import ProcessKit

/// The server of the node that is being set up.
struct LocalServer {
    private static let patienceSeconds = 600

    let machine: Machine
    let serve: MachineOptions
    /// `--ca-file`, of this run or an earlier one.
    let otherAuthority: String?

    var hasOtherCertificate: Bool { serve.hasOtherCertificate }
    /// Nil for the system's authorities.
    var authorityFile: String? { hasOtherCertificate ? otherAuthority : machine.keys.authorityFile }
    var url: String { url(of: serve.address.host) }

    /// Needs neither DNS nor a way back through NAT.
    var localURL: String {
        let own = ["0.0.0.0": "127.0.0.1", "::": "::1"][serve.host] ?? serve.host
        return url(of: hasOtherCertificate ? serve.address.host : own)
    }

    private func url(of host: String) -> String { "https://\(host.contains(":") ? "[\(host)]" : host):\(serve.port)" }

    /// Waits until the server is ready. Without a unit, it runs one for the time of `body`, unless one is running.
    func whileRunning(_ body: (ServerConnection) async throws -> Void) async throws {
        let scratch = try Files.makeTemporaryFolder()
        defer { Files.removeTree(scratch) }
        let log = "\(scratch)/log"
        let command = [try Files.absolute("/proc/self/exe"), "serve", "--data", machine.data, "--stop-at-end-of-input"]
        var child: ChildProcess?
        defer { child?.stop(seconds: 60) }
        // The server that is running may be that of an interrupted set-up, and about to stop.
        func startUnlessRunning() throws {
            guard child == nil, machine.units == nil, !machine.isInUse else { return }
            child = try ChildProcess(command, input: .pipe, errors: log)
        }
        try startUnlessRunning()
        let start = ContinuousClock.now
        try await ServerConnection.with(.anonymous(localURL, trusting: authorityFile)) { connection in
            let request = APIRequest(.get, "ready", root: APIRequest.ownRoot, about: "the node")
            _ = try await connection.patiently(request, seconds: Self.patienceSeconds, awaitsStart: true) {
                try startUnlessRunning()
                if child == nil, machine.units == nil, start.duration(to: .now) > .seconds(60) {
                    throw SetupFailure(
                        "A server is running in '\(machine.data)', but is not ready at \(localURL). Stop it, and "
                            + "repeat the command"
                    )
                }
                let ended = child?.isRunning == false ? String((Files.text(log) ?? "").suffix(2_000)) : nil
                guard let output = try ended ?? machine.units?.nodeFailure() else { return }
                throw SetupFailure(
                    "The node has stopped. Fix the cause, and repeat the command. To drop an option, remove it from "
                        + "\(machine.data)/settings/remembered.json.\n\(output)"
                )
            }
            try await body(connection)
        }
    }

    func awaitRole() async throws {
        let deadline = ContinuousClock.now + .seconds(Self.patienceSeconds)
        while Files.exists(machine.promotionFile) {
            guard ContinuousClock.now < deadline else {
                throw SetupFailure(
                    "The node has not caught up yet, and goes on trying. Check that all nodes reach \(serve.address), "
                        + "then repeat the command"
                )
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }
}

extension ConnectionSettings {
    static func anonymous(_ url: String, trusting authorityFile: String?) throws -> ConnectionSettings {
        ConnectionSettings(
            address: try ServerAddress(url),
            credentials: .none,
            authorityFile: authorityFile,
            certificateFile: SystemInfo.environment("THALWEG_CERT_FILE"),
            keyFile: SystemInfo.environment("THALWEG_KEY_FILE")
        )
    }
}

extension ServerConnection {
    /// Repeats a request while the server is not ready for it. Use it only for what may be executed twice.
    ///
    /// - Parameter awaitsStart: whether to wait all that time for the port to open, rather than a few seconds.
    func patiently(_ request: APIRequest, seconds: Int, awaitsStart: Bool = false, between: () throws -> Void = {})
        async throws -> ServerResponse
    {
        let start = ContinuousClock.now
        // Other failures, such as a wrong certificate, rarely pass.
        var otherFailures = 0
        while true {
            do {
                return try await response(to: request)
            } catch let failure as ClientFailure where [.unavailable, .unknown].contains(failure.code) {
                try between()
                if failure.status == nil, !(failure.isUnreachable && awaitsStart) { otherFailures += 1 }
                guard otherFailures < 12, start.duration(to: .now) < .seconds(seconds) else { throw failure }
            }
            try await Task.sleep(for: .milliseconds(250))
        }
    }
}
