import ProcessKit

/// Instance creation on a plain server and on one with TLS, login and tenants.
struct LoginMeasurement {
    /// The results of one round, in responses per second.
    private struct Round {
        var plain = 0.0
        var guarded = 0.0
    }

    private static let tenant = "measured"

    let launcher: ServerLauncher
    let modelPath: String
    let clients: Int
    let seconds: Int

    func run(rounds count: Int, _ report: inout Report) throws {
        guard SystemText.tool("h2load") != nil else {
            return report.omit("login", "h2load is not installed (Debian: nghttp2-client)")
        }
        let secured = try self.launcher.secured()
        let rounds = try (1...count).map { number in
            Progress.line("round \(number) of \(count)")
            return try self.round(secured)
        }
        func add(_ id: String, _ title: String, _ unit: Unit, aim: Aim? = nil, _ value: (Round) -> Double) {
            var measurement = Measurement(id: "login." + id, title: title, medianOf: rounds.map(value), unit: unit)
            measurement.aim = aim
            report.add(measurement)
        }
        add("plain", "created without TLS and login", .perSecond) { $0.plain }
        add("ratio", "with TLS and a token, against that", .ratio, aim: .withLogin) { $0.guarded / $0.plain }
    }

    /// Every load gets a new server: one that has more instances already would be slower.
    private func round(_ secured: ServerLauncher) throws -> Round {
        var round = Round()
        let plain = try self.launcher.start()
        let url = plain.endpoint.url
        try self.launcher.run(["deploy", self.modelPath, "--url", url])
        round.plain = try self.load(url, tenant: "<default>", nil).successRate()
        plain.stop()

        try self.withTenant(secured) { url, developer in
            round.guarded = try self.load(url, tenant: Self.tenant, developer).successRate()
        }
        return round
    }

    private func load(_ url: String, tenant: String, _ authorization: String?) throws -> RepeatedRequest {
        let processID = try Model(path: self.modelPath).processID
        return try RepeatedRequest(
            url: url,
            body: #"{"processDefinitionId":"\#(processID)","tenantId":"\#(tenant)"}"#,
            authorization: authorization,
            clients: self.clients,
            seconds: self.seconds,
            self.launcher.folder
        )
    }

    /// Runs `body` with the address of a new server and the credentials of a developer in a tenant.
    private func withTenant(
        _ secured: ServerLauncher,
        _ body: (_ url: String, _ authorization: String) throws -> Void
    ) throws {
        let server = try secured.start(arguments: ["--multi-tenancy"])
        defer { server.stop() }
        let root = try secured.makeAdministrator(at: server.endpoint, certificates: secured.certificates ?? "")
        let name = Self.tenant
        try self.launcher.run(["tenants", "create", name], root)
        try self.launcher.run(["users", "create", name, "--no-password", "--role", "developer"], root)
        try self.launcher.run(["tenants", "add", name, "--user", name], root)
        try self.launcher.run(["deploy", self.modelPath, "--tenant", name], root)
        try body(server.endpoint.url, "Bearer " + secured.token(root, options: ["--user", name]))
    }
}
