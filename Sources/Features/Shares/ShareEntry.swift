import Basics
import HTTPAPI
import JSON
package import Objects
package import StateMachine

/// A file or folder, as it was when it was looked up.
package struct ShareEntry: Sendable {
    package let path: SharePath
    /// Nil for the root, which contains the collections.
    package let object: ObjectName?
    /// That of a file's latest version; nil for a folder.
    package private(set) var key: Key?
    package private(set) var size: Int64 = 0
    /// In milliseconds since 1970. For a folder it is the present, so that no client relies on a cached listing.
    package private(set) var modifiedAt: Int64
    package private(set) var contentType = ""
    /// WebDAV's dead properties, if they were asked for.
    package private(set) var properties: [(name: String, value: String)] = []

    package var name: String { path.name }
    package var isFolder: Bool { key == nil }
    package var entityTag: String? { key.map { "\"\($0)\"" } }

    init(folder path: SharePath, _ object: ObjectName?) {
        (self.path, self.object, self.modifiedAt) = (path, object, SystemClock.now.rawValue)
    }

    /// - Parameter row: of `View.objectFile`.
    init(file path: SharePath, _ object: ObjectName, _ row: ViewRow) {
        (self.path, self.object, self.key) = (path, object, Key(row.number(0)))
        (self.size, self.modifiedAt, self.contentType) = (row.number(4), row.number(5), row.text(6))
    }

    /// - Parameter row: of `View.objectEntry`.
    mutating func addProperties(from row: ViewRow) throws {
        let lists = try [4, 5].map { try JSONParser.parse(row.text($0)).arrayValue?.compactMap(\.stringValue) ?? [] }
        properties = zip(lists[0], lists[1]).map { (name: $0, value: $1) }
    }
}

extension ViewRow {
    func text(_ field: Int) -> String { if case .text(let text) = values[field] { text } else { "" } }
    func number(_ field: Int) -> Int64 { if case .integer(let number) = values[field] { number } else { 0 } }

    /// In the views of files, folders and locks.
    var name: String { text(1) }
}
