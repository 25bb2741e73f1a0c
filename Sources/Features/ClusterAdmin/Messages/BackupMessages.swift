package import HTTPAPI

package struct BackupOrder: APIMessage {
    package var isAnew = false

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("anew", &self.isAnew, .boolean)
    }
}

/// A node's backups. The messages are here because an upgrade takes a backup too.
package struct BackupStatusMessage: APIMessage {
    package var directory = ""
    package var keyID: String?
    package var requested = 0
    package var started = 0
    package var finished = 0
    package var copiedBytes = 0
    package var missingObjects: [String] = []
    package var failure: String?
    package var archivedUntil: Int64?
    package var archiveFailure: String?
    package var verifiedBackup: String?
    package var verifiedUntil: Int64?
    package var verifiedAt: Int64?
    package var restoreMilliseconds: Int64?
    package var verificationFailure: String?
    package var areGone = false
    package var otherHistories: [OtherHistoryItem] = []
    package var items: [BackupItem] = []

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("directory", &self.directory, .text)
        visitor.nullable("keyId", &self.keyID, .text)
        visitor.field("requested", &self.requested, .integer)
        visitor.field("started", &self.started, .integer)
        visitor.field("finished", &self.finished, .integer)
        visitor.field("copiedBytes", &self.copiedBytes, .integer)
        visitor.field("missingObjects", &self.missingObjects, .list(.text))
        visitor.nullable("failure", &self.failure, .text)
        visitor.nullable("archivedUntil", &self.archivedUntil, .date)
        visitor.nullable("archiveFailure", &self.archiveFailure, .text)
        visitor.nullable("verifiedBackup", &self.verifiedBackup, .text)
        visitor.nullable("verifiedUntil", &self.verifiedUntil, .date)
        visitor.nullable("verifiedAt", &self.verifiedAt, .date)
        visitor.nullable("restoreMilliseconds", &self.restoreMilliseconds, .integer)
        visitor.nullable("verificationFailure", &self.verificationFailure, .text)
        visitor.field("areGone", &self.areGone, .boolean)
        visitor.field("otherHistories", &self.otherHistories, .list(.message))
        visitor.field("items", &self.items, .list(.message))
        visitor.describe("keyId", "failure", "archiveFailure", "verifiedBackup", after: "copiedBytes")
        visitor.describe("verificationFailure", after: "verifiedBackup")
        visitor.describe("missingObjects", "items", after: "restoreMilliseconds")
    }
}

package struct OtherHistoryItem: APIMessage {
    package var backup = ""
    package var until: Int64 = 0

    package init() {}

    package init(_ backup: String, until: Int64) { (self.backup, self.until) = (backup, until) }

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("backup", &self.backup, .text)
        visitor.field("until", &self.until, .date)
    }
}

package struct BackupItem: APIMessage {
    package var name = ""
    package var time = ""
    package var bytes: Int64 = 0

    package init() {}

    package init(_ name: String, time: String, bytes: Int64) {
        (self.name, self.time, self.bytes) = (name, time, bytes)
    }

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("time", &self.time, .dateText)
        visitor.field("bytes", &self.bytes, .integer)
    }
}

/// What a subcommand prints of the backup that it has waited for.
package struct TakenBackup: APIMessage {
    package var path = ""
    package var time = ""
    package var bytes: Int64 = 0
    package var missingObjects: [String] = []

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("path", &self.path, .text)
        visitor.field("time", &self.time, .dateText)
        visitor.field("bytes", &self.bytes, .integer)
        visitor.field("missingObjects", &self.missingObjects, .list(.text))
    }
}
