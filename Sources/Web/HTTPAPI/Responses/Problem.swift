package import StateMachine

/// Why a request failed; rendered as `application/problem+json` (RFC 9457).
package struct Problem: Error, Hashable {
    package var status: Int
    /// A short name for the kind of problem. For a rejection by the engine, its code.
    package var title: String
    /// What is wrong, and what to do about it.
    package var detail: String
    /// For 405: what may be done instead.
    let allowedMethods: [String]
    /// For 504: the process instance that was created despite the timeout.
    let processInstanceKey: Key?

    package init(
        status: Int,
        title: String,
        detail: String,
        allowedMethods: [String] = [],
        processInstanceKey: Key? = nil
    ) {
        (self.status, self.title, self.detail) = (status, title, detail)
        (self.allowedMethods, self.processInstanceKey) = (allowedMethods, processInstanceKey)
    }

    /// 400: the request is invalid.
    package static func invalid(_ detail: String) -> Problem {
        Problem(status: 400, title: "INVALID_ARGUMENT", detail: detail)
    }

    package static func notFound(_ detail: String) -> Problem {
        Problem(status: 404, title: "NOT_FOUND", detail: detail)
    }

    package static func noRow(_ view: View, _ key: Key) -> Problem {
        .notFound("No \(view.noun) with key '\(key)' exists")
    }

    static func unknownPath(_ path: Substring) -> Problem {
        .notFound(
            "The path \(Self.quoted(path)) does not exist. /v2/openapi.json and /thalweg/v1/openapi.json list "
                + "all paths"
        )
    }

    package static func tooLarge(limit: Int) -> Problem {
        Problem(
            status: 413,
            title: "PAYLOAD_TOO_LARGE",
            detail: "The request body is larger than the limit of \(limit) bytes. Send less at once, or store "
                + "large data as an object"
        )
    }

    static func tooSlow(limit: Duration) -> Problem {
        let detail = "The request body did not arrive within \(limit). Send the request again"
        return Problem(status: 408, title: "REQUEST_TIMEOUT", detail: detail)
    }

    package static func unsupported(_ what: String) -> Problem {
        Problem(status: 501, title: "NOT_IMPLEMENTED", detail: "\(what) is not supported by this version of Thalweg")
    }

    /// Nil unless the path is one that only `serve --test-mode` has. Camunda Process Test gives advice for a 403.
    static func needsTestMode(_ path: Substring) -> Problem? {
        guard ["/actuator/clock", "/actuator/clock/add", "/actuator/cluster/purge"].contains(path) else { return nil }
        return .forbidden("Only a server for tests has this operation. Start one with 'thalweg serve --test-mode'")
    }

    package static func forbidden(_ detail: String) -> Problem {
        Problem(status: 403, title: "FORBIDDEN", detail: detail)
    }

    package static func tooMany(_ detail: String) -> Problem {
        Problem(status: 429, title: "RESOURCE_EXHAUSTED", detail: detail)
    }

    package static func secretsKey(_ text: String) -> Problem {
        let detail = "\(text). Start all nodes with the same --secrets-key-file"
        return Problem(status: 409, title: "INVALID_STATE", detail: detail)
    }

    /// A name that came from a client, quoted and short enough for a message.
    package static func quoted(_ text: some StringProtocol) -> String { "'\(Self.shortened(String(text), to: 64))'" }

    package static func shortened(_ text: String, to length: Int) -> String {
        guard text.utf8.count > length else { return text }
        return String(decoding: text.utf8.prefix(length), as: UTF8.self) + "…"
    }
}
