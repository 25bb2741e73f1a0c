import Authoring
import Basics
import Gateway
import HTTPAPI
import JSON
import StateMachine

/// The files that the caller is editing.
enum DraftRoutes {
    private static let path = "/thalweg/v1/drafts/{name}"
    private static let editor = RouteNeed.oneOf([.deploy])
    private static let nameBytes = 1_024
    private static let detailBytes = 64 << 10
    private static let basedOnNote = "With `basedOn`, 409 if the draft exists with another `version`"

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/drafts",
            "List the caller's drafts of files",
            needs: editor,
            audit: .resource,
            query: ["consistency?": .consistency],
            gives: .page(.editorDraft),
            note: "On a server without login, everybody has the same drafts"
        ) { call in
            let view = View.editorDraft
            let request = SearchRequest(view: view, filter: view.equals("person", .text(owner(call))))
            return try await call.seeingAll.answer(request, .of(view))
        },
        Route(
            .GET,
            path,
            "Get a draft with its text",
            needs: editor,
            audit: .resource,
            query: ["consistency?": .consistency],
            gives: .item(.editorDraftText)
        ) { call in
            let view = View.editorDraftText
            let name = try name(call)
            let filters = [view.equals("person", .text(owner(call))), view.equals("name", .text(name))]
            return try await call.seeingAll.item(of: view, named: name, where: filters)
        },
        Route(
            .PUT,
            path,
            "Store a draft",
            needs: editor,
            audit: RouteAudit.resource.readOnly,
            takes: EditorDraftRequest.shape,
            query: ["basedOn?": .key],
            gives: SavedEditorDraft.shape,
            note: basedOnNote,
            handler: save
        ),
        Route(
            .DELETE,
            path,
            "Remove a draft",
            needs: editor,
            audit: RouteAudit.resource.readOnly,
            query: ["basedOn?": .key],
            note: basedOnNote
        ) { call in
            let command = SaveEditorDraft(try name(call), of: owner(call), text: nil, basedOn: try basedOn(call))
            return try await call.perform(Command(command))
        },
    ]

    private static func owner(_ call: Call) -> String { call.access?.personID ?? "" }

    private static func name(_ call: Call) throws -> String {
        let name = PercentEncoding.decode(call.parameter.utf8)
        guard name.utf8.count <= nameBytes else {
            throw Problem.invalid("The name of a draft can have at most \(nameBytes) bytes. Shorten it")
        }
        return name
    }

    private static func basedOn(_ call: Call) throws -> Key? {
        try call.queryText("basedOn").map { try Call.key($0, name: "basedOn") }
    }

    @Sendable
    private static func save(_ call: Call) async throws -> Response {
        let body = try call.message(EditorDraftRequest.self)
        let bytes = body.details
        guard bytes.count <= detailBytes, let details = try? JSONParser.parse(bytes), details.objectValue != nil else {
            throw Problem.invalid("'details' must be an object of at most \(detailBytes >> 10) KiB")
        }
        let command = SaveEditorDraft(
            try name(call),
            of: owner(call),
            text: body.text,
            details: String(decoding: details.serialized(), as: UTF8.self),
            basedOn: try basedOn(call)
        )
        guard case .made(let version, _) = try await call.submit(Command(command)) else {
            throw Call.unexpectedAnswer(SaveEditorDraft.name)
        }
        return .message(SavedEditorDraft(version: version))
    }
}
