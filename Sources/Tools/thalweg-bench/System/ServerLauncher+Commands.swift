import ProcessKit

extension ServerLauncher {
    static let password = "a password for measuring"

    /// Creates the first administrator of a server.
    /// - Returns: the environment in which commands run as that user.
    func makeAdministrator(url: String, authority: String) throws -> [String: String] {
        var root = ["THALWEG_URL": url, "THALWEG_CA_FILE": authority]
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
