package import JSON

/// A response's status and body.
package struct ServerResponse: Equatable, Sendable {
    package let status: Int
    package let body: [UInt8]

    /// The body as JSON; null for an empty one. Throws when a success carries something else than JSON.
    package func document() throws(ClientFailure) -> JSONValue {
        guard !self.body.isEmpty else { return .null }
        do {
            return try JSONParser.parse(self.body)
        } catch {
            throw .refused(
                "the response is not valid JSON (\(error.description)); check that --url points to a Thalweg server"
            )
        }
    }
}

/// What a response means for the request.
package enum ResponseOutcome: Equatable, Sendable {
    case success
    /// 503: certainly not executed, so it may be retried.
    case retry(ClientFailure)
    case failure(ClientFailure)

    package init(_ response: ServerResponse, to request: APIRequest) {
        if (200..<300).contains(response.status) {
            self = .success
            return
        }
        let failure = Problem(response).failure(for: request)
        self = response.status == 503 ? .retry(failure) : .failure(failure)
    }
}

/// The error body of the API (RFC 9457 problem details) and its message for the user.
package struct Problem: Equatable, Sendable {
    package let status: Int
    package let title: String
    package let detail: String
    package let processInstanceKey: String?

    package init(_ response: ServerResponse) {
        self.status = response.status
        let document = (try? JSONParser.parse(response.body)) ?? .null
        self.title = TerminalText.sanitized(document.text("title"))
        self.processInstanceKey = document.member("processInstanceKey")?.stringValue.map(TerminalText.sanitized)
        // A refused model or migration has a line for each fault.
        let lines = TerminalText.sanitizedLines(Self.withoutPreamble(document.text("detail"))).split(separator: "\n")
        let (lineLimit, lengthLimit) = (1_100, 2_000)
        var shown = lines.prefix(lineLimit).map { line -> String in
            line.count > lengthLimit ? "\(line.prefix(lengthLimit))…" : String(line)
        }
        if lines.count > lineLimit { shown.append("and \(lines.count - lineLimit) more lines") }
        self.detail = shown.joined(separator: "\n")
    }

    /// One sentence about what was refused and why, and what to do next.
    package func failure(for request: APIRequest) -> ClientFailure {
        let code: ClientFailure.Code
        switch self.status {
        case 503: code = .unavailable
        case 504, 408: code = .unknown
        default: code = .refused
        }
        return ClientFailure(
            code: code,
            message: self.sentence(for: request.subject),
            status: self.status,
            processInstanceKey: self.processInstanceKey
        )
    }

    private func sentence(for subject: String) -> String {
        let reason = self.detail.isEmpty ? self.title : self.detail
        let because = reason.isEmpty ? "" : ": \(Self.withoutFullStop(reason))"
        switch self.status {
        case 400: return "the server rejected \(subject) as invalid\(because)"
        case 401:
            return "authentication is required\(because); set THALWEG_TOKEN, or THALWEG_USER and THALWEG_PASSWORD, or "
                + "use a context"
        case 403: return "permission denied for \(subject)\(because)"
        case 404: return "\(subject) was not found\(because)"
        case 409: return "\(subject) is not in a state that allows this\(because)"
        case 413: return "\(subject) is too large\(because)"
        case 429: return "the server is too busy for \(subject)\(because); try again later"
        case 500: return "internal server error for \(subject)\(because); see the server's log"
        case 503:
            return "the server is unavailable, nothing was changed\(because); check the cluster with: thalweg status"
        case 504:
            return "the request for \(subject) timed out\(because); it may still be applied, so check before you "
                + "repeat it"
        default: return "the server returned status \(self.status) for \(subject)\(because)"
        }
    }

    /// Leaves out `Command 'X' rejected with code 'Y': `, which the sentence around it says already.
    private static func withoutPreamble(_ detail: String) -> String {
        guard detail.hasPrefix("Command '"), let end = detail.prefix(120).firstRange(of: "': ") else { return detail }
        return String(detail[end.upperBound...])
    }

    private static func withoutFullStop(_ text: String) -> String {
        text.hasSuffix(".") ? String(text.dropLast()) : text
    }
}
