import Basics
import HTTPAPI
import Identity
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
            gives: ItemList<VerifiedAuditTrail>.shape,
            handler: verify
        ),
    ]

    /// Follows each trail's chain in this node's copy, or in that of a node that has one.
    @Sendable
    private static func verify(_ call: Call) async throws -> Response {
        var trails: [VerifiedAuditTrail] = []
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
                VerifiedAuditTrail(
                    trail: trail.rawValue,
                    firstSequence: chain.first,
                    lastSequence: chain.last,
                    hash: chain.head,
                    fault: chain.fault
                )
            )
        }
        return .message(ItemList(trails))
    }
}
