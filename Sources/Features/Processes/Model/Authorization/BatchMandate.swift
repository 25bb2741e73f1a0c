import Basics
import Records

/// The permissions on which a batch operation rests that has not ended.
package struct BatchMandate: Sendable {
    package let key: Key
    /// Its creator's, at that time.
    package let saved: Access
    private let kind: BatchOperationKind
    private let tenantID: String?

    /// Changes whenever an operation is created.
    package static func newestKey(in state: any GroupState) throws -> Key? {
        try state.rows(BatchAuthorRecord.self).scan(isReversed: true, limit: 1).first?.operationKey
    }

    package static func all(in state: any GroupState) throws -> [BatchMandate] {
        try state.rows(BatchAuthorRecord.self).scan(limit: .max).compactMap { author in
            guard let saved = author.saved, let row = try state.batchOperation(author.operationKey), row.endedAt == nil
            else { return nil }
            return BatchMandate(key: row.key, saved: saved.access, kind: row.kind, tenantID: row.tenantID)
        }
    }

    /// Whether these permissions cover every item that the operation may have.
    package func holds(with present: Access) -> Bool {
        let processIDs = saved.resources(kind.itemPermission) ?? [Access.everything]
        let isInTenants =
            tenantID.map(present.belongs)
            ?? (saved.isAdministrator ? !present.isConfined : saved.tenants.allSatisfy(present.belongs))
        return isInTenants && (try? kind.authorize(present)) != nil
            && processIDs.allSatisfy { present.allows(kind.itemPermission, on: $0) }
    }
}
