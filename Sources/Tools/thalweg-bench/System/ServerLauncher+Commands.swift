import ProcessKit

extension ServerLauncher {
    static let password = "a password for measuring"

    /// The options of `serve` for TLS and logins.
    static func securityOptions(certificates: String) -> [String] {
        ["--auth", "--tls-cert", certificates + "/node.pem", "--tls-key", certificates + "/node.key"]
    }

    /// A launcher whose single servers use TLS and require a login.
    func secured() throws -> ServerLauncher {
        let authority = ClusterLauncher(executable: self.executable, authority: self.newPath("authority"))
        let certificates = self.newPath("certificates")
        try authority.createAuthority()
        try authority.certify(node: 1, hosts: ["127.0.0.1"], into: certificates)
        var launcher = self
        launcher.certificates = certificates
        return launcher
    }

    /// Starts a server in a new folder. If that requires a login, its endpoint gets an administrator's token.
    func startLoggedIn(data: String) throws -> ServerProcess {
        let (server, _) = try StartUp.run(self, data: data)
        if let folder = self.certificates {
            server.endpoint.token = try self.token(self.makeAdministrator(at: server.endpoint, certificates: folder))
        }
        return server
    }

    /// Creates a token.
    func token(_ environment: [String: String], options: [String] = []) throws -> String {
        String(try self.run(["tokens", "create"] + options, environment).prefix { !$0.isWhitespace })
    }

    /// Creates the first administrator of a server.
    /// - Returns: the environment in which commands run as that user.
    func makeAdministrator(at endpoint: Endpoint, certificates: String) throws -> [String: String] {
        var root = ["THALWEG_URL": endpoint.url, "THALWEG_CA_FILE": certificates + "/ca.pem"]
        try self.run(["admin", "init", "root"], root)
        (root["THALWEG_USER"], root["THALWEG_PASSWORD"]) = ("root", Self.password)
        return root
    }

    /// Runs a command of `thalweg`, with the password as its standard input.
    /// - Returns: its standard output.
    @discardableResult
    func run(_ arguments: [String], _ environment: [String: String] = [:]) throws -> String {
        let (input, output) = (self.newPath("input"), self.newPath("output"))
        try Files.write(Array((Self.password + "\n").utf8), to: input)
        let process = try ChildProcess(
            [self.executable] + arguments,
            input: .file(input),
            output: .file(output),
            errors: output + ".errors",
            environment: environment
        )
        guard try process.wait(seconds: 60) == 0 else {
            let errors = Files.text(output + ".errors") ?? ""
            throw BenchError("'thalweg \(arguments.joined(separator: " "))' failed: \(errors)")
        }
        return Files.text(output) ?? ""
    }
}
