package import Basics
package import SQLite
package import StateMachine
package import StateStore

// For tests: the store's initialisers, with the schema of the installed modules.

extension Schema {
    package static let installed = Schema(.installed)
    package static let simulated = Schema(.simulated)
}

extension StateFile {
    package init(path: String, vfs: String? = nil) { self.init(path: path, schema: .installed, vfs: vfs) }
}

extension StateFolder {
    package init(path: String, historyPath: String?, group: GroupID) throws {
        try self.init(path: path, historyPath: historyPath, group: group, schema: .installed)
    }
}

extension HistoryFolder {
    package convenience init(path: String, group: GroupID, step: Int64 = 0) throws {
        try self.init(path: path, group: group, schema: .installed, step: step)
    }
}

extension DigestScan {
    package convenience init(_ database: Database) throws { try self.init(database, schema: .installed) }
}

extension SQLiteState {
    package convenience init(folder: String, options: StateOptions = StateOptions()) throws {
        try self.init(folder: folder, schema: .installed, options: options)
    }

    private static let emptyImage = Result { try Schema.installed.emptyImage() }

    package static func inMemory(options: StateOptions = StateOptions()) throws -> SQLiteState {
        try inMemory(schema: .installed, image: emptyImage.get(), options: options)
    }

    package static func recomputeDigest(_ reader: Database) throws -> StateDigest {
        try recomputeDigest(reader, schema: .installed)
    }
}
