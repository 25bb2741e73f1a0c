package import CommandLineClient
package import CommandParsing
package import JSON

/// What a deployment or a deletion may do to running work.
package enum Breakage: String, CaseIterable, ExpressibleByArgument, Sendable {
    case sharedWebhook = "shared-webhook"
    case runningCallers = "running-callers"
    case lostMessages = "lost-messages"
    case lostPermissions = "lost-permissions"
}

/// The option `--accept` of the commands that deploy or delete.
package struct BreakageOption: ParsableArguments {
    @Option(
        name: .customLong("accept"),
        help: ArgumentHelp("Go on although it breaks running work in this way; repeatable.", valueName: "name")
    )
    package var accepted: [Breakage] = []

    package init() {}

    /// Prints the objections that are accepted.
    ///
    /// - Throws: if there are others.
    package static func judge(_ objections: [ListedObjection], accepting accepted: [Breakage]) throws(ClientFailure) {
        let open = objections.filter { objection in !accepted.contains { $0.rawValue == objection.name } }
        guard !open.isEmpty else {
            for objection in objections {
                Console.note(TerminalText.sanitized("accepted: " + objection.message))
            }
            return
        }
        let options = Set(open.map { "--accept " + $0.name }).sorted().joined(separator: " ")
        let reasons = open.map { $0.message + ". " }.joined()
        throw .refused(
            "Nothing was changed, because it would break running work. \(reasons)To go on all the same, add \(options)"
        )
    }
}

extension Session {
    /// What a deployment would break; nil if the server does not tell.
    package func objections(to form: MultipartForm) async throws -> [ListedObjection]? {
        try await objections(at: "/deployments/check", .multipart(form), about: "deployment")
    }

    func objections(toDeleting key: KeyArgument) async throws -> [ListedObjection]? {
        try await objections(
            at: "/resources/\(key)/deletion/check",
            .json(JSONFields().value),
            about: "resource \(key)"
        )
    }

    private func objections(at path: String, _ body: APIRequest.Body, about subject: String) async throws
        -> [ListedObjection]?
    {
        let request = APIRequest(
            method: .post,
            root: APIRequest.ownRoot,
            path: path,
            body: body,
            timeout: .seconds(300),
            subject: subject
        )
        do {
            let answer = try await withProgress({ "checking" }) { try await connection.send(request) }
            return answer.read(as: ObjectionList.self).objections
        } catch let failure as ClientFailure where [400, 403, 404, 405].contains(failure.status ?? 0) {
            // The request itself will be refused with a better reason, or the node is of an earlier release.
            return nil
        }
    }
}

/// Prints the warnings in the server's responses, except for those that the command has found by itself.
package struct ServerWarnings {
    /// Without their files, of which the server knows only the names.
    private let known: [Substring]
    package private(set) var printed: [String] = []

    package init(besides own: [String] = []) { known = own.map(Self.gist) }

    private static func gist(_ text: String) -> Substring {
        text.firstRange(of: "warning: ").map { text[$0.upperBound...] } ?? text[...]
    }

    package mutating func print(in response: JSONValue) {
        for warning in response.member("warnings")?.arrayValue ?? [] {
            let text = warning.stringValue ?? warning.text("message")
            let gist = Self.gist(text)
            guard !known.contains(where: { $0.hasSuffix(gist) }), !printed.contains(text) else { continue }
            printed.append(text)
            Console.note(TerminalText.sanitized(text.contains("warning: ") ? text : "warning: " + text))
        }
    }
}
