import JobKit

/// The properties of a `mailbox` trigger, other than its `connection`.
struct MailboxSettings: Sendable {
    let folder: String
    /// Where a mail goes once its run is committed. Without it the folder is only read.
    let moveTo: String?
    /// Holds the raw mails and their attachments.
    let collection: String
    /// The time between two polls of a quiet folder. With IDLE, that only detects a dead connection.
    let pollSeconds: Int
    /// `deduplicateBy` is `messageId` rather than `content`.
    let deduplicatesByMessageID: Bool

    init(_ trigger: JobArguments) throws {
        folder = try trigger.text("folder") ?? "INBOX"
        moveTo = try trigger.text("moveTo")
        collection = try trigger.text("collection") ?? "mail"
        pollSeconds = max(1, Int(try trigger.duration("pollEvery")?.components.seconds ?? 30))
        deduplicatesByMessageID = try trigger.text("deduplicateBy") == "messageId"
    }
}
