package import Basics
package import Records
package import StateMachine

/// The disk on which jobs use a folder: its *home*, or the disk that one run stays with.
struct FolderBinding: Record, Hashable {
    static let byRun = Index("folder_binding_run", ["runKey", "tenantId"])
    static let table = Table(number: 332, name: "folder_binding", key: ["bindingKey"], indexes: [byRun], since: 5)
    static let blank = FolderBinding()
    static let noRun = Key(0)

    /// Zero until it is saved.
    var id = Key(0)
    /// The root instance; `noRun` for a home.
    var runKey = noRun
    var tenantID = ""
    var label = ""
    var folder = ""
    /// Whether relative paths lead here.
    var isDefault = false
    var disk = ""
    var host = ""
    /// Set if newer files may be on another host. Files from before this time are then doubtful.
    var movedAt: GroupTime?
    var formerHost: String?
    /// The only job that has used it. That job may still be declined, and then binds its run to another disk.
    var soleJob: Key?
    var boundAt: GroupTime = 0

    func covers(_ path: String) -> Bool { RunnerProfile.covers(path, folder: folder, isDefault: isDefault) }

    /// Relative paths count as one folder, whatever each runner calls it.
    func isOf(_ folder: String, isDefault: Bool) -> Bool { self.folder == folder || self.isDefault && isDefault }

    /// For messages.
    var place: String {
        folder == RunnerProfile.machine ? "the machine \(host)" : "the folder '\(folder)' on \(host) (disk \(disk))"
    }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("bindingKey", &id)
        try visitor.field("runKey", &runKey)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("label", &label)
        try visitor.field("folder", &folder)
        try visitor.field("isDefault", &isDefault)
        try visitor.field("disk", &disk)
        try visitor.field("host", &host)
        try visitor.field("movedAt", &movedAt)
        try visitor.field("formerHost", &formerHost)
        try visitor.field("soleJob", &soleJob)
        try visitor.field("boundAt", &boundAt)
    }
}

extension View {
    package static let folderBinding = View(
        "folderBinding",
        "folder binding",
        of: FolderBinding.table,
        [
            ViewField("bindingKey", .key), ViewField("runKey", .key), ViewField("tenantId", .string),
            ViewField("label", .string), ViewField("folder", .string), ViewField("disk", .string),
            ViewField("host", .string), ViewField("movedAt", .date, isNullable: true),
            ViewField("formerHost", .string, isNullable: true),
        ],
        isAllInFirstGroup: true
    )
}

struct FolderBound: ReplacesRow {
    static let number: UInt64 = 1_694
    var row: FolderBinding
    init(_ row: FolderBinding) { self.row = row }
    func apply(to state: any GroupState) throws { try state.rows(FolderBinding.self).put(row) }
}

struct FolderUnbound: RemovesRow {
    typealias Row = FolderBinding
    static let number: UInt64 = 1_695
    var key: Key
    init(_ key: Key) { self.key = key }
}

/// A node removes the bindings of runs that have ended.
package struct UnbindFolders: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_303
    package static let name = "UNBIND_FOLDERS"
    package static let blank = Self([])

    private var keys: [Key]

    package init(_ keys: [Key]) { self.keys = keys }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("bindingKeys", &keys)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "the folders of ended runs") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        for key in keys where try transaction.state.rows(FolderBinding.self).get(key) != nil {
            try transaction.emit(FolderUnbound(key))
        }
        return .done
    }
}
