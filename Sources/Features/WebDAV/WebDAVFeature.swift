import Basics
import FeatureKit
package import HTTPAPI
import Shares

/// WebDAV classes 1 and 2 (RFC 4918) on top of the object store (`docs/guides/objects.md`).
package struct WebDAVFeature: Feature {
    private typealias Handler = @Sendable (DAVRequest) async throws -> Response

    private static let methods: [(method: RequestMethod, audit: RouteAudit, body: BodyUse, handler: Handler)] = [
        (.OPTIONS, RouteAudit.resource.readOnly, .ignored, { _ in options }),
        (.GET, .resource, .ignored, { try await $0.get() }),
        (.HEAD, .resource, .ignored, { try await $0.get() }),
        (.PUT, .resource, .stream, { try await $0.put() }),
        (.DELETE, .resource, .ignored, { try await $0.delete() }),
        (.MKCOL, RouteAudit.resource.action("CREATE"), .event, { try await $0.makeFolder() }),
        (.COPY, RouteAudit.resource.action("CREATE"), .ignored, { try await $0.transfer(isMove: false) }),
        (.MOVE, .resource, .ignored, { try await $0.transfer(isMove: true) }),
        (.PROPFIND, RouteAudit.resource.readOnly, .event, { try await $0.findProperties() }),
        (.PROPPATCH, .resource, .event, { try await $0.patchProperties() }),
        (.LOCK, .resource, .event, { try await $0.lock() }),
        (.UNLOCK, .resource, .ignored, { try await $0.unlock() }),
    ]

    package init() {}

    package var routes: [Route] {
        Self.methods.map { method, audit, body, handler in
            Route(method, "\(DAVPath.prefix)/*", "WebDAV", needs: Share.need, audit: audit, body: body, answers: []) {
                call in
                do {
                    return try await handler(DAVRequest(call))
                } catch let problem as Problem {
                    return Self.response(status: problem.status, text: problem.detail)
                } catch {
                    let failure = ShareError(error)
                    return Self.response(status: failure.status, text: failure.description)
                }
            }
        }
    }

    private static var allowed: String { methods.map(\.method.rawValue).joined(separator: ", ") }

    /// Office programs look for `MS-Author-Via` before they open a file for writing.
    private static var options: Response {
        Response(status: 200, fields: [("DAV", "1, 2"), ("MS-Author-Via", "DAV"), ("Allow", allowed)])
    }

    /// Clients show a short text to their users as it is.
    private static func response(status: Int, text: String) -> Response {
        Response(
            status: status,
            contentType: "text/plain; charset=utf-8",
            fields: status == 405 ? [("Allow", allowed)] : [],
            body: Array((text + "\n").utf8)
        )
    }
}
