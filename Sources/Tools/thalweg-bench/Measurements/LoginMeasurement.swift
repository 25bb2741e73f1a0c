/// Instance creation on a plain server and on one with TLS, login and tenants; on the latter also during abusive
/// traffic.
struct LoginMeasurement {
    /// The results of one round, in responses per second.
    private struct Round {
        var plain = 0.0
        var guarded = 0.0
        var besideGuesses = 0.0
        var guesses = 0.0
        var besideTenant = 0.0
        var tenantServed = 0.0
    }

    /// `root:wrong` in Base64.
    private static let guess = "Basic cm9vdDp3cm9uZw=="
    /// 100,000 a minute.
    private static let unwelcomeRate = 1_667
    private static let quota = 100

    let launcher: ServerLauncher
    let modelPath: String
    let clients: Int
    let seconds: Int
    /// Skips idle connections and abusive traffic.
    var costOnly = false

    /// - Parameter idleCount: connections whose memory is measured.
    func run(rounds count: Int, idleCount: Int, _ report: inout Report) throws {
        let (authority, server) = (self.launcher.newPath("ca"), self.launcher.newPath("server"))
        try self.launcher.run(["certs", "create-ca", "--out", authority])
        try self.launcher.run(
            ["certs", "create-node", "--ca", authority, "--node", "1", "--host", "127.0.0.1", "--out", server]
        )
        if !self.costOnly { try self.measureIdle(count: idleCount, certificate: server + "/node", &report) }
        guard count > 0 else { return }
        let rounds = try (1...count).map { number in
            Progress.line("round \(number) of \(count)")
            return try self.round(authority: authority + "/ca.pem", certificate: server + "/node")
        }
        func add(_ id: String, _ title: String, _ unit: Unit, aim: Aim? = nil, _ value: (Round) -> Double) {
            var measurement = Measurement(id: "login." + id, title: title, medianOf: rounds.map(value), unit: unit)
            measurement.aim = aim
            report.add(measurement)
        }
        add("plain", "created without TLS and login", .perSecond) { $0.plain }
        add("ratio", "with TLS and a token, against that", .ratio, aim: .withLogin) { $0.guarded / $0.plain }
        if self.costOnly { return }
        add("guesses", "wrong logins refused", .perSecond) { $0.guesses }
        add("guesses.ratio", "created beside them, against alone", .ratio) { $0.besideGuesses / $0.guarded }
        add("tenant", "created by a tenant over its quota of \(Self.quota)", .perSecond) { $0.tenantServed }
        add("tenant.ratio", "created beside it, against alone", .ratio) { $0.besideTenant / $0.guarded }
    }

    /// The memory of a server with this many idle connections.
    private func measureIdle(count: Int, certificate: String, _ report: inout Report) throws {
        guard IdleConnections.makeRoom(for: count) else {
            return report.omit("login.idle", "the limit on open files is below \(2 * count) (ulimit -Hn)")
        }
        for (id, tls) in [
            ("plain", []), ("tls", ["--tls-cert", certificate + ".pem", "--tls-key", certificate + ".key"]),
        ] {
            let arguments = tls + ["--max-connections", "\(count)", "--max-connections-per-address", "\(count)"]
            let server = try self.launcher.start(arguments: arguments)
            defer { server.stop() }
            let facts = ProcessFacts(processID: server.processID)
            let before = Double(facts.residentBytes ?? 0)
            let connections = try IdleConnections(
                count: count,
                port: server.port,
                isEncrypted: !tls.isEmpty,
                self.launcher.folder
            )
            let (after, open) = withExtendedLifetime(connections) {
                (Double(facts.residentBytes ?? 0), facts.openFiles)
            }
            guard open >= count else {
                throw BenchError("Expected \(count) open connections, but the server has closed some")
            }
            let title = "memory with \(count) idle connections, \(tls.isEmpty ? "plain" : "TLS")"
            var measurement = Measurement(id: "login.idle." + id, title: title, value: after / 1e6, unit: .megabytes)
            measurement.aim = Aim(direction: .atMost, limit: 200)
            measurement.add("without them", before / 1e6, .megabytes)
            measurement.add("for each", (after - before) / Double(count), .bytes)
            report.add(measurement)
        }
    }

    /// Every load gets a new server: one that has more instances already would be slower.
    private func round(authority: String, certificate: String) throws -> Round {
        var round = Round()
        let plain = try self.launcher.start()
        let url = "http://127.0.0.1:\(plain.port)"
        try self.launcher.run(["deploy", self.modelPath, "--url", url])
        round.plain = try self.load(url, tenant: "<default>", nil).successRate()
        plain.stop()

        try self.withTenants(authority, certificate) { url, quiet, _ in
            round.guarded = try self.load(url, tenant: "quiet", quiet).successRate()
        }
        if self.costOnly { return round }
        try self.withTenants(authority, certificate) { url, quiet, _ in
            let guesses = try self.load(url, tenant: "quiet", Self.guess, rate: Self.unwelcomeRate)
            round.besideGuesses = try self.load(url, tenant: "quiet", quiet).successRate()
            let answers = try guesses.answers()
            guard answers.successes + answers.serverErrors == 0 else {
                throw BenchError("Expected all wrong logins to be refused, but got \(answers)")
            }
            round.guesses = Double(answers.refusals) / guesses.elapsedSeconds
        }
        try self.withTenants(authority, certificate) { url, quiet, noisy in
            let flood = try self.load(url, tenant: "noisy", noisy, rate: Self.unwelcomeRate)
            round.besideTenant = try self.load(url, tenant: "quiet", quiet).successRate()
            round.tenantServed = Double(try flood.answers().successes) / flood.elapsedSeconds
        }
        return round
    }

    private func load(_ url: String, tenant: String, _ authorization: String?, rate: Int? = nil) throws
        -> RepeatedRequest
    {
        let processID = try Model(path: self.modelPath).processID
        return try RepeatedRequest(
            url: url,
            body: #"{"processDefinitionId":"\#(processID)","tenantId":"\#(tenant)"}"#,
            authorization: authorization,
            clients: self.clients,
            rate: rate,
            seconds: self.seconds,
            self.launcher.folder
        )
    }

    /// Runs `body` with the address of a new server and the credentials of a developer in each of two tenants.
    private func withTenants(
        _ authority: String,
        _ certificate: String,
        _ body: (_ url: String, _ quiet: String, _ noisy: String) throws -> Void
    ) throws {
        let tls = ["--tls-cert", certificate + ".pem", "--tls-key", certificate + ".key"]
        let data = self.launcher.newPath("data")
        let server = try self.launcher.start(data: data, arguments: tls + ["--auth", "--multi-tenancy"])
        defer { server.stop() }
        let url = "https://127.0.0.1:\(server.port)"
        let root = try self.launcher.makeAdministrator(url: url, authority: authority)
        let credentials = try ["quiet", "noisy"].map { name in
            try self.launcher.run(["tenants", "create", name], root)
            try self.launcher.run(["users", "create", name, "--no-password", "--role", "developer"], root)
            try self.launcher.run(["tenants", "add", name, "--user", name], root)
            try self.launcher.run(["deploy", self.modelPath, "--tenant", name], root)
            let token = try self.launcher.run(["tokens", "create", "--user", name], root)
            return "Bearer " + token.prefix { !$0.isWhitespace }
        }
        try self.launcher.run(["tenants", "quota", "noisy", "--requests-per-second", "\(Self.quota)"], root)
        try body(url, credentials[0], credentials[1])
    }
}
