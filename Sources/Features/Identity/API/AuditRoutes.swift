import Basics
import HTTPAPI
import Identity
import JSON
import StateMachine

enum AuditRoutes {
    static let routes: [Route] = [
        Route.search("/v2/audit-logs/search", .auditLog, needs: .login),
        Route.row("/v2/audit-logs/{auditLogKey}", .auditLog, needs: .login),
        // A chain can only be checked by whoever sees all of it.
        Route(
            .GET,
            "/thalweg/v1/audit/verification",
            "Follow the chains of the audit log",
            needs: .administrator,
            gives: ["items": [["trail hash": .text, "firstSequence lastSequence": .integer, "fault": .text.orNull]]],
            handler: verify
        ),
    ]

    /// Follows each trail's chain in this node's copy, or in that of a node that has one.
    @Sendable
    private static func verify(_ call: Call) async throws -> Response {
        var trails: [JSONValue] = []
        for trail in AuditTrail.allCases {
            var chain = AuditVerification()
            let filter = SearchFilter.compare(
                field: View.auditLog.position("trail"),
                .equal,
                values: [.text(trail.rawValue)]
            )
            // A larger page would pass its limit of bytes, and be read a second time.
            try await call.forEachPage(of: .auditLog, filter, pageSize: 2_000) { rows in
                // A full trail under load can evict entries between two pages. The chain then starts later.
                if let first = rows.first, chain.hasGap(before: first) {
                    let oldest = try await call.page(SearchRequest(view: .auditLog, filter: filter, limit: 1)).rows
                    if oldest.contains(where: chain.hasGap) { chain = AuditVerification() }
                }
                for row in rows { chain.add(row) }
            }
            trails.append(
                JSONValue(members: [
                    "trail": .string(trail.rawValue), "firstSequence": .int(chain.first),
                    "lastSequence": .int(chain.last), "hash": .string(chain.head),
                    "fault": chain.fault.map { .string($0) } ?? .null,
                ])
            )
        }
        return .bytes(JSONValue(members: ["items": .array(trails)]).serialized(), contentType: "application/json")
    }
}
