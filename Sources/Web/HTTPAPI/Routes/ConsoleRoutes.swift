import Basics

/// The console: pages for browsers, which use the API like any other client.
enum ConsoleRoutes {
    static let routes: [Route] = ["/", "/assets/{version}/{file}", "/assets/{version}/{folder}/{file}"].flatMap {
        path in
        [RequestMethod.GET, .HEAD].map {
            Route($0, path, "Get a file of the console", needs: .open, body: .ignored, answers: [], handler: file)
        }
    }

    /// Nothing from elsewhere is loaded or run, and no other site shows the console in a frame. Forms embed images.
    private static let ownPolicy =
        "default-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'; "
        + "object-src 'none'"

    /// Lets a page probe the other nodes, so that it can fail over to them.
    private static func policy(_ call: Call) -> String {
        let others = call.backend.configuration.console.addresses
        return others.isEmpty
            ? Self.ownPolicy : "\(Self.ownPolicy); connect-src 'self' \(others.joined(separator: " "))"
    }

    @Sendable
    private static func file(_ call: Call) async throws -> Response {
        let path = call.request.target.path
        // The page's links are relative, so the base path needs its slash.
        guard !path.isEmpty else { return Response(status: 308, fields: [("Location", call.basePath + "/")]) }
        let site = call.backend.shared { ConsoleSite() }
        guard let file = site.file(at: path) else { throw Problem.unknownPath(path) }
        let tag = "\"\(site.version)\""
        var response = Response(status: 200)
        response.fields = [
            ("Cache-Control", file.isForEver ? "public, max-age=31536000, immutable" : "no-cache"),
            // Weak: it is the same whether the content is compressed or not.
            ("ETag", "W/\(tag)"),
            ("Vary", "Accept-Encoding"),
            ("Content-Security-Policy", Self.policy(call)),
            ("X-Content-Type-Options", "nosniff"),
            ("Referrer-Policy", "no-referrer"),
        ]
        if Self.members(of: call.request.header("If-None-Match")).contains(where: { $0 == "*" || $0.hasSuffix(tag) }) {
            response.status = 304
            return response
        }
        response.contentType = file.mediaType
        if let frame = file.frame, Self.acceptsZstandard(call.request.header("Accept-Encoding")) {
            response.fields.append(("Content-Encoding", "zstd"))
            response.body = frame
        } else {
            response.body = Array(file.content)
        }
        return response
    }

    /// The members of a header field that is a list, without white space.
    private static func members(of field: String?) -> [Substring] {
        (field ?? "").filter { $0 != " " && $0 != "\t" }.split(separator: ",")
    }

    /// Whether the field names the coding, and not with a weight of 0 (RFC 9110, section 12.5.3).
    private static func acceptsZstandard(_ field: String?) -> Bool {
        Self.members(of: field?.lowercased()).contains { member in
            let parts = member.split(separator: ";")
            let isRefused = parts.dropFirst().contains { ["q=0", "q=0.", "q=0.0", "q=0.00", "q=0.000"].contains($0) }
            return parts.first == "zstd" && !isRefused
        }
    }
}
