import Basics
import Gateway
import HTTPAPI
import Identity
import IdentityFeature
import Inbox
import MailTransport
import ProcessEngine
import ProcessesFeature

/// Whether somebody gets mail about their tasks. Each person decides that alone.
enum TaskMailRoutes {
    private static let path = "/thalweg/v1/inbox/mail"
    private static let personNote = "On a server without login, `person` says who is acting"

    static let routes: [Route] = [
        Route(
            .GET,
            path,
            "Get which mails the caller gets about tasks",
            needs: .login,
            audit: .userTask,
            query: TaskNoteRoutes.personShape,
            gives: ShownTaskMail.shape,
            note: "`isAvailable` says whether the bundle `\(TaskMailRounds.bundleName)` is deployed. " + personNote,
            handler: read
        ),
        Route(
            .PUT,
            path,
            "Choose which mails the caller gets about tasks",
            needs: .login,
            audit: .userTask.action("UPDATE"),
            takes: TaskMailRequest.shape,
            query: TaskNoteRoutes.personShape,
            note: "`address` is only for a caller whose account has none. " + personNote,
            handler: choose
        ),
    ]

    @Sendable
    private static func read(_ call: Call) async throws -> Response {
        let view = View.taskMailWish
        let request = SearchRequest(view: view, filter: view.equals("person", .text(try call.person())), limit: 1)
        let wish = try await call.seeingAll.page(request).rows.first
        let own = try await accountAddress(call)
        return .message(
            ShownTaskMail(
                wantsNew: wish?.integer("newTasks", of: view) == 1,
                wantsOverdue: wish?.integer("overdueTasks", of: view) == 1,
                address: own ?? wish?.text("address", of: view),
                isAddressFixed: own != nil || !mayNameAddress(call),
                isAvailable: try await isAvailable(call)
            )
        )
    }

    @Sendable
    private static func choose(_ call: Call) async throws -> Response {
        let body = try call.message(TaskMailRequest.self)
        var wish = TaskMailWish(person: try call.person())
        guard !wish.person.isEmpty else { throw Problem.invalid("The query needs the 'person' who gets the mail") }
        (wish.wantsNew, wish.wantsOverdue) = (body.wantsNew, body.wantsOverdue)
        if wish.wantsNew || wish.wantsOverdue {
            wish.address = try await address(body.address, call)
            wish.language = body.language
            guard wish.language.utf8.count <= 35 else { throw Problem.invalid("The 'language' must be a tag like de") }
            guard try await isAvailable(call) else {
                throw Problem(
                    status: 409,
                    title: "INVALID_STATE",
                    detail: "Mail about tasks is not set up. Have the bundle '\(TaskMailRounds.bundleName)' deployed"
                )
            }
        }
        return try await call.perform(Command(SetTaskMail(wish)))
    }

    private static func address(_ given: String?, _ call: Call) async throws -> String {
        if let own = try await accountAddress(call) {
            guard given == nil || given == own else {
                throw Problem.invalid("Mail goes to your account's address \(Problem.quoted(own)). Leave out 'address'")
            }
            return own
        }
        guard mayNameAddress(call) else {
            throw Problem.invalid("Your identity provider names no mail address for you. Ask an administrator")
        }
        guard let address = given.flatMap(MailAddress.init) else {
            throw Problem.invalid("The 'address' must be one mail address, like ada@example.com")
        }
        return address.address
    }

    /// Mail to an address of their own choice would go on after a user of an identity provider has left.
    private static func mayNameAddress(_ call: Call) -> Bool { call.access.map { $0.userName == $0.subject } ?? true }

    private static func accountAddress(_ call: Call) async throws -> String? {
        guard let access = call.access, let name = access.userName else { return nil }
        let own = try await call.identityRegistry().contacts(named: name).first { $0.personID == access.personID }
        return own?.email.flatMap { $0.isEmpty ? nil : $0 }
    }

    private static func isAvailable(_ call: Call) async throws -> Bool {
        let view = View.processDefinition
        let tenants = call.access.flatMap { $0.isAdministrator ? nil : $0.tenants }
        let filters = [
            view.equals("processDefinitionId", .text(TaskMailRounds.bundleName)), view.equals("state", .text("ACTIVE")),
        ]
        let request = SearchRequest(view: view, filter: .all(filters + view.oneOf(tenants, "tenantId")), limit: 1)
        return try await !call.seeingAll.page(request).rows.isEmpty
    }
}
