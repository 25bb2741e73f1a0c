import Glibc
import JSON
import JobKit
import JobSchema

/// `thalweg:pdf`.
package struct PDFJob: Sendable {
    private static let fileLimit = 1_000
    private static let renderArguments = [
        "data", "resources", "locale", "timeZone", "standard", "attachments", "eInvoice",
    ]

    private let with: JobArguments
    private let context: JobContext
    private var limits = RenderLimits()

    init(_ with: JobArguments, _ context: JobContext) throws {
        (self.with, self.context) = (with, context)
        let sources = ["template", "html", "merge", "invoiceOf"].filter { with[$0] != nil }
        guard sources.count == 1 else {
            throw JobFailure.invalid(
                "'with.template', 'with.html', 'with.merge' and 'with.invoiceOf' exclude each other. Give one"
            )
        }
        if with["template"] ?? with["html"] == nil, let other = Self.renderArguments.first(where: { with[$0] != nil }) {
            throw JobFailure.invalid("'with.\(other)' does not apply to 'with.\(sources[0])'. Remove it")
        }
        if with["merge"] == .array([]) { throw JobFailure.invalid("'with.merge' is empty. List at least one PDF") }
        if with["eInvoice"] != nil, with["standard"] == .string("pdf") {
            throw JobFailure.invalid("An e-invoice must be PDF/A-3b. Remove 'with.standard'")
        }
        for name in ["merge", "attachments"] where try with.list(name)?.count ?? 0 > Self.fileLimit {
            throw JobFailure.tooLarge("'with.\(name)' has more than \(Self.fileLimit) files. Use several steps")
        }
        let (given, allowed) = (try with.object("limits"), context.allowances)
        func asked(_ name: String) throws -> Int? { given?[name] == nil ? nil : try given?.integer(name) }
        let time = try allowed.time(
            asked: asked("seconds").map { .seconds($0) },
            in: "'with.limits.seconds'",
            standard: .seconds(limits.seconds)
        )
        let megabytes = try allowed.megabytes(
            asked: asked("memoryMegabytes"),
            in: "'with.limits.memoryMegabytes'",
            standard: limits.megabytes
        )
        (limits.seconds, limits.megabytes) = (Int(time.components.seconds), megabytes ?? limits.megabytes)
    }

    /// Blocks.
    func run() throws -> JSONValue {
        let isInvoice = with["invoiceOf"] != nil
        let type = isInvoice ? "application/xml" : "application/pdf"
        let draft = try context.files.target(with.required("saveTo"), contentType: type)
        let pool = context.shared(RendererPool.self)
        let document = try pool.withRenderer(for: limits, context.attempt) { renderer in
            let request =
                try isInvoice
                ? detaching(by: renderer) : with["merge"] == nil ? rendering(by: renderer) : merging(by: renderer)
            let document = try renderer.perform(request, limits, context.attempt, resource: resource)
            try document.file.forEachPiece(context.attempt, draft.write)
            return document
        }
        for note in document.notes { context.attempt.note("WeasyPrint: " + note) }
        for warning in document.warnings { context.attempt.warn((isInvoice ? "" : "WeasyPrint: ") + warning, as: .pdf) }
        let (place, size) = try draft.commit(Overwrite(with))
        return JSONValue(members: [
            "path": .string(place.path), "bytes": .count(size), "pages": .count(document.pages),
        ])
    }

    private func detaching(by renderer: Renderer) throws -> JSONObject {
        let path = try with.required("invoiceOf")
        var request = JSONObject()
        request.set("invoiceOf", .string(try renderer.add(context.files.source(path), context.attempt)))
        request.set("name", .string(path))
        return request
    }

    private func merging(by renderer: Renderer) throws -> JSONObject {
        let parts = try (with.texts("merge") ?? []).map { path in
            let file = try renderer.add(context.files.source(path), context.attempt)
            return JSONValue(members: ["file": .string(file), "name": .string(path)])
        }
        var request = JSONObject()
        request.set("merge", .array(parts))
        return request
    }

    private func rendering(by renderer: Renderer) throws -> JSONObject {
        let formats = try TemplateFormats(with, context)
        let html = try template().render(with["data"] ?? .object(JSONObject()), formats: formats)
        var request = JSONObject()
        request.set("html", .string(try renderer.add(Array(html.utf8))))
        request.set("attachments", .array(try attachments(for: renderer)))
        request.set("isArchival", .bool(with["eInvoice"] != nil || with["standard"] == .string("pdf/a-3b")))
        return request
    }

    private func template() throws -> Template {
        if let html = try with.text("html") { return try Template(html, name: "with.html", escaping: .html) }
        let path = try with.required("template")
        let source = try context.files.source(path, isReadAgain: true)
        let bytes = try source.piece(at: 0, limit: Template.byteLimit + 1, context.attempt)
        return try Template(bytes: bytes, name: path, escaping: .html)
    }

    private func attachments(for renderer: Renderer) throws -> [JSONValue] {
        var wanted: [(path: String, profile: String?)] = try (with.texts("attachments") ?? []).map { ($0, nil) }
        if let invoice = try with.object("eInvoice") {
            wanted.append((try invoice.required("xml"), try invoice.word("profile")))
        }
        var names: Set<String> = []
        return try wanted.map { path, profile in
            let source = try context.files.source(path)
            // The standard prescribes the name of the invoice.
            let name = profile.map { $0 == "XRECHNUNG" ? "xrechnung.xml" : "factur-x.xml" } ?? source.name
            guard names.insert(name).inserted else {
                throw JobFailure.invalid("Two attachments are called \(quoted(name)). Rename one")
            }
            // The time of an object's download would make each attempt's PDF a new version.
            let modified = source.object == nil ? source.facts.st_mtim.tv_sec : 0
            return JSONValue(members: [
                "file": .string(try renderer.add(source, context.attempt)), "name": .string(name),
                "modified": .count(modified), "profile": profile.map { .string($0) } ?? .null,
            ])
        }
    }

    /// Opens a file that the template refers to. The renderer is not trusted to have checked the path.
    private func resource(_ path: String) throws -> FileSource {
        let names = AllowedFolders.names(in: path)
        guard !names.contains("..") else { throw JobFailure.notAllowed("\(quoted(path)) leaves the template's folder") }
        let relative = names.joined(separator: "/")
        if let folder = try with.text("resources"), !folder.isEmpty {
            return try context.files.source(folder + (folder.hasSuffix("/") ? "" : "/") + relative, isReadAgain: true)
        }
        guard let template = try with.text("template")?.utf8 else {
            throw JobFailure.invalid("'with.html' refers to \(quoted(path)). Name its folder in 'with.resources'")
        }
        let end = template.lastIndex(of: UInt8(ascii: "/")).map { template.index(after: $0) } ?? template.startIndex
        return try context.files.source(String(decoding: template[..<end], as: UTF8.self) + relative, isReadAgain: true)
    }
}
