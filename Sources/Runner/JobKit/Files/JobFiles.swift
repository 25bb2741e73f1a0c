import ProcessKit

/// The allowed folders, for jobs that move files to and from the cluster.
package struct JobFiles: Sendable {
    /// A file that appears under its name whole, or not at all.
    package struct Draft: Sendable {
        fileprivate let draft: FileDraft

        /// Blocks.
        package func write(_ bytes: [UInt8]) throws { try draft.write(bytes) }

        package func commit(overwrites: Bool) async throws {
            _ = try await onOwnThread { try draft.commit(overwrites: overwrites) }
        }
    }

    let folders: AllowedFolders

    /// - Parameter body: gets a descriptor that is open until it returns.
    package func reading<Value>(_ path: String, _ body: (Int32) async throws -> Value) async throws -> Value {
        let file = try await onOwnThread { try FileSource(folders.locate(path)).file }
        defer { withExtendedLifetime(file) {} }
        return try await body(file.number)
    }

    package func draft(_ path: String, _ attempt: Attempt) async throws -> Draft {
        try await onOwnThread { Draft(draft: try FileDraft(for: folders.locate(path, isTarget: true), attempt)) }
    }
}
