import SQLite
import StateMachine

extension StateReader {
    /// What a tenant keeps in this group. Of other tenants no variables and no files are read.
    ///
    /// - Parameter withFiles: whether deployed files count, of which every group has a copy.
    func usage(of tenantID: String, withFiles: Bool) throws -> TenantUsage {
        let running = "SELECT processInstanceKey FROM process_instance WHERE tenantId = ?1 AND state IN (0, 3)"
        let variables = """
            SELECT sum(length(CAST(name AS BLOB)) + length(CAST(value AS BLOB))) FROM variable \
            WHERE processInstanceKey IN (\(running))
            """
        let messages = "SELECT sum(length(variables)) FROM message WHERE tenantId = ?1"
        let files = """
            SELECT sum(length(content)) FROM resource WHERE resourceKey IN (\
            SELECT resourceKey FROM process_definition WHERE tenantId = ?1 AND deletedAt IS NULL UNION \
            SELECT resourceKey FROM file_version WHERE tenantId = ?1 AND deletedAt IS NULL)
            """
        let objects = "SELECT sum(byteCount) FROM object_collection WHERE tenantId = ?1"
        let definitions = ["schedule", "calendar"].map {
            "SELECT sum(length(CAST(definition AS BLOB))) FROM \($0) WHERE tenantId = ?1"
        }
        let connections = """
            SELECT sum(length(CAST(settings AS BLOB)) + length(sealed)) FROM connection WHERE tenantId = ?1
            """
        let parts: [String] = [variables, messages, objects, connections] + definitions + (withFiles ? [files] : [])
        func number(_ sql: String) throws -> Int64 {
            try self.live.query(sql, [.text(tenantID)]) { try $0.step() && !$0.isNull(0) ? $0.int64(0) : 0 }
        }
        return TenantUsage(
            runningInstances: try number("SELECT count(*) FROM (\(running))"),
            storedBytes: try parts.map(number).reduce(0, +)
        )
    }
}
