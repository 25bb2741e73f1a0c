import Basics
import StateMachine

@testable import Authoring
@testable import Connectors
@testable import Identity
@testable import Inbox
@testable import Plugins
@testable import ProcessEngine
@testable import Subscriptions
@testable import TraceExport

extension CodingSamples {
    static let changeEvents: [(name: String, event: any EventKind)] = [
        ("changeRecorded", ChangeRecorded(ChangeRecord(key: key, kind: "MODEL", author: "ada", reason: text))),
        ("elementMoved", ElementMoved(key: key, scope: other)),
    ]

    static let inboxEvents: [(name: String, event: any EventKind)] = [
        ("taskNoteAdded", TaskNoteAdded(TaskNoteRecord(id: key, userTaskKey: other, person: text, draft: "{}"))),
        ("taskNoteChanged", TaskNoteChanged(TaskNoteRecord(id: key, elementInstanceKey: other, delegate: text))),
        ("taskNoteRemoved", TaskNoteRemoved(key)),
        ("taskResultKept", TaskResultKept(TaskResultRecord(id: key, person: text, content: "{}"))),
        ("taskMailWished", TaskMailWished(TaskMailWish(person: text))),
        ("taskMailDeclined", TaskMailDeclined(key)),
        ("taskMailAdvanced", TaskMailAdvanced(TaskMailPosition(cursor: text, wishCount: 2))),
        ("taskMailPostponed", TaskMailPostponed(WaitingTaskMail(tenantID: text, inputs: [0x7B, 0x7D]))),
        ("taskMailSettled", TaskMailSettled(key)),
    ]

    static let personEvents: [(name: String, event: any EventKind)] = [
        ("personSaved", PersonSaved(person)), ("personRemoved", PersonRemoved(key)),
    ]

    private static var person: PersonRecord {
        var row = PersonRecord()
        row.key = key
        row.stableID = "ldap:entryUUID=1"
        row.name = text
        row.email = "a@example.com"
        row.groups = ["g"]
        row.formerNames = ["n"]
        return row
    }

    static let draftEvents: [(name: String, event: any EventKind)] = [
        ("editorDraftSaved", EditorDraftSaved(EditorDraftRecord(id: key, person: "p", version: other, text: text))),
        ("editorDraftRemoved", EditorDraftRemoved(key)),
    ]

    static let jobLimitEvents: [(name: String, event: any EventKind)] = [
        ("jobTicketSaved", JobTicketSaved(JobTicketRecord(id: key, serial: other, queue: text, state: .offered))),
        ("jobRateSaved", JobRateSaved(JobRateRecord(id: key, tenantID: text, ends: [5], counts: [2], dueAt: 5))),
        ("jobsSwept", JobsSwept(JobSweepRecord(lastJob: key))),
    ]

    static let secretEvents: [(name: String, event: any EventKind)] = [
        ("secretSaved", SecretSaved(SecretRecord(id: key, name: text, sealed: "s", hosts: ["h"]))),
        ("secretRemoved", SecretRemoved(key)),
        ("addressCheckStarted", AddressCheckStarted(AddressCheckStart(id: key))),
    ]

    static let subscriptionEvents: [(name: String, event: any EventKind)] = [
        ("eventPublished", EventPublished(id: "1", type: "t", subject: text, data: [0x31])),
        ("eventSubscriptionSaved", EventSubscriptionSaved(EventSubscriptionRecord(key: key, owner: text, cursor: "c"))),
        ("eventSubscriptionAdvanced", EventSubscriptionAdvanced(key: key, cursor: "c", failure: text)),
        ("traceCursorSaved", TraceCursorSaved(TraceCursor(cursor: "c"))),
        ("eventSubscriptionRemoved", EventSubscriptionRemoved(key)),
        ("deadLetterSaved", DeadLetterSaved(DeadLetterRecord(key: key, subscriptionKey: other, failure: text))),
        ("deadLetterRemoved", DeadLetterRemoved(key)),
        ("deadLetterCopied", DeadLetterCopied(DeadLetterCopy(id: key, content: [1], extensions: [0x7B, 0x7D]))),
        ("deadLetterCopyRemoved", DeadLetterCopyRemoved(key)),
    ]

    static let pluginEvents: [(name: String, event: any EventKind)] = [
        ("pluginSaved", PluginSaved(PluginRecord(key: key, pluginID: "lab", standing: .enabled, reason: text))),
        ("pluginRemoved", PluginRemoved(key)),
        ("pluginReportSaved", PluginReportSaved(PluginReportRecord(key: key, runner: text, token: "t", states: "[]"))),
        ("pluginReportRemoved", PluginReportRemoved(key)),
    ]
}
