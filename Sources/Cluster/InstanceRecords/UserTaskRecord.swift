package import Basics
package import Records

package enum UserTaskState: UInt8, NumberedWord {
    case created = 0
    case completed = 1
    case canceled = 2
    /// In this and the following states, the task waits for its listeners.
    case creating = 3
    case assigning = 4
    case updating = 5
    case completing = 6
    case canceling = 7

    package var isFinal: Bool { self == .completed || self == .canceled }
}

package struct UserTaskRecord: Hashable, Sendable {
    package var key: Key
    package var processInstanceKey: Key
    package var elementInstanceKey: Key
    package var elementID: String
    package var name: String?
    package var state: UserTaskState
    package var assignee: String?
    package var candidateUsers: [String]
    package var candidateGroups: [String]
    /// Milliseconds since 1970.
    package var dueDate: GroupTime?
    package var followUpDate: GroupTime?
    package var priority: Int32
    package var externalFormReference: String?
    /// JSON object of strings.
    package var headers: [UInt8]
    package var createdAt: GroupTime
    package var completedAt: GroupTime?
    package var tenantID: String
    /// The version of its form, chosen when the task was created.
    package var formKey: Key?
    /// Members of these roles are candidates too.
    package var candidateRoles: [String] {
        get { roles?.names ?? [] }
        set { roles = newValue.isEmpty ? nil : RoleList(names: newValue) }
    }
    private var roles: RoleList?
    /// When the assignee and the candidate users were last set, if that was after its creation. A name means whoever
    /// had it then.
    package var assignedAt: GroupTime?
    package var offeredAt: GroupTime?
    package var completedBy = Party()
    /// Those whom its model excluded when it was created.
    package var excluded: [Party] {
        get { exclusions?.names.map(Party.init(entry:)) ?? [] }
        set { exclusions = newValue.isEmpty ? nil : RoleList(names: newValue.map(\.entry)) }
    }
    private var exclusions: RoleList?

    package init(
        key: Key = Key(0),
        processInstanceKey: Key = Key(0),
        elementInstanceKey: Key = Key(0),
        elementID: String = "",
        name: String? = nil,
        state: UserTaskState = .created,
        assignee: String? = nil,
        candidateUsers: [String] = [],
        candidateGroups: [String] = [],
        dueDate: GroupTime? = nil,
        followUpDate: GroupTime? = nil,
        priority: Int32 = 0,
        externalFormReference: String? = nil,
        headers: [UInt8] = [],
        createdAt: GroupTime = 0,
        completedAt: GroupTime? = nil,
        tenantID: String = ""
    ) {
        self.key = key
        self.processInstanceKey = processInstanceKey
        self.elementInstanceKey = elementInstanceKey
        self.elementID = elementID
        self.name = name
        self.state = state
        self.assignee = assignee
        self.candidateUsers = candidateUsers
        self.candidateGroups = candidateGroups
        self.dueDate = dueDate
        self.followUpDate = followUpDate
        self.priority = priority
        self.externalFormReference = externalFormReference
        self.headers = headers
        self.createdAt = createdAt
        self.completedAt = completedAt
        self.tenantID = tenantID
    }
}

extension UserTaskRecord: Record {
    package static let process = Index("user_task_process", ["processInstanceKey"], servesSearches: true)
    package static let assignee = Index(
        "user_task_assignee",
        ["assignee"],
        where: .both(.equals("state", 0), .isPresent("assignee"))
    )
    static let answered = Index(
        "user_task_answered",
        ["processInstanceKey", "elementId"],
        where: .isOneOf("state", [1, 6])
    )

    package static let table = Table(
        number: 9,
        name: "user_task",
        key: ["userTaskKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [process, assignee, answered]
    )
    package static let blank = UserTaskRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("userTaskKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("name", &name)
        try visitor.field("state", &state)
        try visitor.field("assignee", &assignee)
        try visitor.list("candidateUsers", &candidateUsers)
        try visitor.list("candidateGroups", &candidateGroups)
        try visitor.field("dueDate", &dueDate)
        try visitor.field("followUpDate", &followUpDate)
        try visitor.field("priority", &priority)
        try visitor.field("externalFormReference", &externalFormReference)
        try visitor.text("customHeaders", &headers)
        try visitor.field("creationDate", &createdAt)
        try visitor.field("completionDate", &completedAt)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("formKey", &formKey, since: 2)
        try visitor.field("candidateRoles", &roles, since: 3)
        try visitor.field("assignmentDate", &assignedAt, since: 4)
        try visitor.field("offerDate", &offeredAt, since: 4)
        try completedBy.fields("completedBy", "completedByKey", &visitor)
        try visitor.field("excluded", &exclusions, since: 5)
    }
}

extension UserTaskRecord {
    /// Keeps a change of the assignee from overwriting a claim that its sender has not seen.
    ///
    /// - Parameter holder: the assignee that they have seen, empty for none; nil checks nothing.
    package func checkIsHeld(by holder: String?) throws {
        guard let holder, !state.isFinal, holder != assignee ?? "" else { return }
        let present = assignee.map { "assigned to '\($0)'" } ?? "unassigned"
        throw Rejection(.invalidState, "User task \(key) was \(present) meanwhile. Read it, and try again")
    }
}

extension Party {
    /// From an item of the column `excluded`: the account's key if there is one, a colon, and the name.
    package init(entry: String) {
        let key = entry.unicodeScalars.prefix { $0 != ":" }
        let name = String(entry.unicodeScalars.dropFirst(key.count + 1))
        self.init(name: name, accountKey: Int64(String(key)).map { Key($0) })
    }

    /// From a row of the view of process instances.
    package init(requesterOf row: ViewRow) {
        let name = row.text("startedBy", of: .processInstance)
        let key = row.integer("startedByKey", of: .processInstance)
        self.init(name: name.isEmpty ? nil : name, accountKey: key.map { Key($0) })
    }

    fileprivate var entry: String { "\(accountKey?.description ?? ""):\(name ?? "")" }
}

/// A list as one value, because a field that is added later must be optional. The catalogue records its name.
private struct RoleList: FieldValue {
    static var columnType: ColumnType { .text }

    var names: [String]
    var heldBytes: Int { names.reduce(0) { $0 + $1.utf8.count } }

    init(names: [String]) { self.names = names }
    init(from reader: inout ByteReader) throws { names = try reader.strings() }
    init(column: inout some ColumnReader) throws { names = try column.list() }
    func write(to writer: inout ByteWriter) { writer.write(names) }
    func write(column: inout some ColumnWriter) throws { try column.write(list: names) }
}

extension View {
    package static let userTask = View(
        "userTask",
        "user task",
        of: UserTaskRecord.table,
        [
            ViewField("userTaskKey", .key, in: [.filter, .item]),
            ViewField("name", .string, isNullable: true),
            ViewField(
                "state",
                words: [
                    ViewWord("CREATED", 0, endsWithInstance: true), ViewWord("COMPLETED", 1), ViewWord("CANCELED", 2),
                    ViewWord("CREATING", 3, endsWithInstance: true), ViewWord("ASSIGNING", 4, endsWithInstance: true),
                    ViewWord("UPDATING", 5, endsWithInstance: true), ViewWord("COMPLETING", 6, endsWithInstance: true),
                    ViewWord("CANCELING", 7, endsWithInstance: true),
                ],
                in: [.filter, .item],
                documented: """
                    CREATING CREATED ASSIGNING UPDATING COMPLETING COMPLETED CANCELING CANCELED FAILED
                    """
            ),
            ViewField("assignee", .string, isNullable: true, in: [.filter, .item]),
            ViewField("elementId", .string, in: [.filter, .item]),
            ViewField("elementInstanceKey", .key, in: [.filter, .item]),
            ViewField("candidateUsers", .json, in: .item),
            ViewField("candidateGroups", .json, in: .item),
            ViewField("processDefinitionId", .string, from: .definition(), in: [.filter, .item]),
            ViewField("processDefinitionVersion", .integer, from: .definition("version"), in: .item),
            ViewField("processName", .string, isNullable: true, from: .definition("name"), in: .item),
            ViewField("processDefinitionKey", .key, from: .instance(), in: [.filter, .item]),
            ViewField("processInstanceKey", .key, in: [.filter, .item]),
            ViewField("rootProcessInstanceKey", .key, from: .instance(), in: .item),
            ViewField("creationDate", .date, from: .own(followsKey: true)),
            ViewField("completionDate", .date, isNullable: true),
            ViewField("dueDate", .date, isNullable: true),
            ViewField("followUpDate", .date, isNullable: true),
            ViewField("priority", .integer),
            ViewField("formKey", .key, isNullable: true, in: .item),
            ViewField("externalFormReference", .string, isNullable: true, in: .item),
            ViewField("customHeaders", .json, in: .item),
            ViewField("tags", .json, from: .instance(), in: .item),
            ViewField("businessId", .string, isNullable: true, from: .instance()),
            ViewField("tenantId", .string, in: [.filter, .item]),
            ViewField("candidateRoles", .json, in: .itemIfSet, isAdded: true),
            ViewField("assignmentDate", .date, in: [], isAdded: true),
            ViewField("offerDate", .date, in: [], isAdded: true),
            ViewField(
                "startedBy",
                .string,
                from: .instance(),
                in: [.filter, .itemIfSet],
                isAdded: true
            ),
            ViewField("completedBy", .string, in: [.filter, .itemIfSet], isAdded: true),
            ViewField("completedByKey", .key, in: [], isAdded: true),
            ViewField("excluded", .json, in: [], isAdded: true),
        ],
        filters: [
            ("candidateGroup", .listMember("candidateGroups")),
            ("candidateRole", .listMember("candidateRoles")),
            ("candidateUser", .listMember("candidateUsers")),
            ("processInstanceVariables", .variables(.variable)),
            ("localVariables", .localVariables(.variable)),
            ("tags", .tags),
        ],
        allowsAlternatives: true
    )
}

extension RecordStore {
    package func userTask(_ key: Key) throws -> UserTaskRecord? { try rows(UserTaskRecord.self).get(key) }

    /// The completed and the completing tasks of an instance, or of one of its elements. Each element's come oldest
    /// first.
    package func answeredUserTasks(of instance: Key, at elementID: String? = nil) throws -> [UserTaskRecord] {
        var prefix: [IndexValue] = [.key(instance)]
        if let elementID { prefix.append(.text(elementID)) }
        return try rows(UserTaskRecord.self).scan(UserTaskRecord.answered, prefix)
    }
}
