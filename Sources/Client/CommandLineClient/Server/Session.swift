import Basics
package import JSON

/// The connection and output settings of a running command.
package struct Session: Sendable {
    package let connection: ServerConnection
    package let terminal: Terminal
    package let isJSON: Bool

    /// Prints `value` as one line of JSON, or else the given lines.
    package func show(_ value: JSONValue, or lines: () -> [String]) throws(ClientFailure) {
        if self.isJSON {
            try Console.line(value.compactText)
        } else {
            try Console.lines(lines())
        }
    }

    /// Runs `work`. If it takes longer than a second, shows progress on standard error when that is a terminal, unless
    /// `isQuiet`.
    package func withProgress<Result: Sendable>(
        _ label: @escaping @Sendable () -> String,
        isQuiet: Bool = false,
        _ work: () async throws -> Result
    ) async rethrows -> Result {
        guard self.terminal.showsProgress, !isQuiet, CapturedOutput.current == nil else { return try await work() }
        // The child ends with this scope, which cancels and awaits it.
        async let _: Void = Self.tick(label)
        return try await work()
    }

    private static func tick(_ label: @Sendable () -> String) async {
        var seconds = 0
        while true {
            do {
                try await Task.sleep(for: .seconds(1))
            } catch {
                break
            }
            seconds += 1
            Console.progress("\r\u{1B}[K\(label()) (\(seconds) s)")
        }
        if seconds > 0 { Console.progress("\r\u{1B}[K") }
    }
}

extension Session {
    /// A request below `/thalweg/v1` that names its tenant in the query.
    package func request(_ method: APIRequest.Method, path: String, _ body: JSONValue?, about subject: String)
        -> APIRequest
    {
        let query =
            self.connection.tenant.map { (path.contains("?") ? "&" : "?") + "tenantId=" + $0.percentEncoded } ?? ""
        var request = APIRequest(method: method, root: APIRequest.ownRoot, path: path + query, subject: subject)
        if let body { request.body = .json(body) }
        request.isForAllTenants = true
        return request
    }

    /// Sends a change and prints a confirmation.
    package func change(_ request: APIRequest, saying text: String) async throws {
        let answer = try await self.connection.send(request)
        try self.show(answer.isNull ? JSONFields(texts: ["result": text]).value : answer) {
            [TerminalText.sanitized(text)]
        }
    }

    /// Prints a confirmation for a command whose response has no body.
    package func confirm(_ keyName: String, _ key: KeyArgument, _ result: String, _ text: String) throws(ClientFailure)
    {
        var fields = JSONFields()
        fields[keyName] = .string(key.text)
        fields["result"] = .string(result)
        try self.show(fields.value) { [TerminalText.sanitized(text)] }
    }

    /// Runs `action` for each key in order. A rejected key does not stop the others, and the first failure decides the
    /// exit code. An unreachable server or an unknown outcome stops immediately.
    package func forEach(_ keys: [KeyArgument], _ action: (KeyArgument) async throws -> Void) async throws {
        var firstFailure: ClientFailure?
        for key in keys {
            do {
                try await action(key)
            } catch let failure as ClientFailure where failure.code == .refused {
                if keys.count > 1 { CommonOptions.report(failure, isJSON: self.isJSON) }
                firstFailure = firstFailure ?? failure
            }
        }
        guard let firstFailure else { return }
        // With several keys, the failures were already reported above.
        let message = keys.count > 1 ? "" : firstFailure.message
        throw ClientFailure(code: firstFailure.code, message: message, status: firstFailure.status)
    }
}
