import Basics
import Gateway
import Inbox
import JSON
import ProcessEngine
import ProcessesFeature

/// Decides who is notified of which tasks: one digest for each person and tenant.
struct TaskDigests {
    struct Recipient {
        var wish: TaskMailWish
        /// Nil on a server without login.
        var access: Access?
    }

    enum Occasion: String, CaseIterable {
        case new = "newTasks"
        case overdue = "overdueTasks"
    }

    private struct Addressee: Hashable {
        let recipient: Int
        let tenantID: String
    }

    private struct Listing {
        var count = 0
        var first: [JSONValue] = []
    }

    private static let listedTasks = 50

    private let recipients: [Recipient]
    private var listings: [Addressee: [Occasion: Listing]] = [:]

    init(_ recipients: [Recipient]) { self.recipients = recipients }

    /// - Parameters:
    ///   - task: a row of `View.userTask`.
    ///   - actor: who has caused the occasion, and so knows of it.
    mutating func add(_ task: ViewRow, as occasion: Occasion, causedBy actor: String? = nil) {
        let people = task.peopleOfTask
        let tenantID = task.text("tenantId", of: .userTask)
        let processID = task.text("processDefinitionId", of: .userTask)
        for (index, recipient) in recipients.enumerated() {
            guard occasion == .new ? recipient.wish.wantsNew : recipient.wish.wantsOverdue,
                Self.isMeant(recipient, by: people)
            else { continue }
            if let access = recipient.access {
                guard !access.subjects.contains(actor ?? ""), access.belongs(to: tenantID),
                    access.allows("READ", on: people, of: processID)
                else { continue }
            }
            let addressee = Addressee(recipient: index, tenantID: tenantID)
            var listing = listings[addressee]?[occasion] ?? Listing()
            listing.count += 1
            if listing.first.count < Self.listedTasks { listing.first.append(Self.json(task)) }
            listings[addressee, default: [:]][occasion] = listing
        }
    }

    /// The inputs of each run of the bundle.
    var runs: [(tenantID: String, inputs: JSONObject)] {
        listings.map { addressee, found in
            let wish = recipients[addressee.recipient].wish
            var inputs = JSONObject()
            inputs.set("to", .string(wish.address))
            inputs.set("language", .string(wish.language))
            for occasion in Occasion.allCases {
                inputs.set(occasion.rawValue, .array(found[occasion]?.first ?? []))
                inputs.set(occasion == .new ? "newCount" : "overdueCount", .int(Int64(found[occasion]?.count ?? 0)))
            }
            return (addressee.tenantID, inputs)
        }
    }

    /// A task that has an assignee is no business of its candidates.
    private static func isMeant(_ recipient: Recipient, by task: UserTaskRecord) -> Bool {
        let names = task.assignee.map { [$0] } ?? task.candidateUsers
        guard let access = recipient.access else { return names.contains(recipient.wish.person) }
        guard task.assignee == nil else { return access.isAssignee(of: task) }
        if task.excluded.contains(where: access.mayBe) { return false }
        return access.isCandidateUser(of: task) || task.candidateGroups.contains(where: access.isInGroup)
            || task.candidateRoles.contains(where: access.roles.contains)
    }

    private static func json(_ task: ViewRow) -> JSONValue {
        func first(_ fields: String...) -> JSONValue {
            fields.map { task.text($0, of: .userTask) }.first { !$0.isEmpty }.map { .string($0) } ?? .null
        }
        return JSONValue(members: [
            "key": .string(String(task.integer("userTaskKey", of: .userTask) ?? 0)), "name": first("name", "elementId"),
            "process": first("processName", "processDefinitionId"), "businessId": first("businessId"),
        ])
    }
}

extension ViewRow {
    /// Whether the caller was excluded from this task when it was created.
    func excludes(_ access: Access?) -> Bool { peopleOfTask.excluded.contains { access?.mayBe($0) == true } }

    /// The assignee and the candidates in a row of `View.userTask`.
    var peopleOfTask: UserTaskRecord {
        func names(_ field: String) -> [String] {
            (try? JSONParser.parse(self.text(field, of: .userTask)))?.arrayValue?.compactMap(\.stringValue) ?? []
        }
        func date(_ field: String) -> GroupTime? { self.integer(field, of: .userTask).map { GroupTime($0) } }
        let assignee = self.text("assignee", of: .userTask)
        var people = UserTaskRecord(
            assignee: assignee.isEmpty ? nil : assignee,
            candidateUsers: names("candidateUsers"),
            candidateGroups: names("candidateGroups"),
            createdAt: date("creationDate") ?? 0
        )
        people.assignedAt = date("assignmentDate")
        people.offeredAt = date("offerDate")
        people.candidateRoles = names("candidateRoles")
        people.excluded = names("excluded").map(Party.init(entry:))
        return people
    }
}
