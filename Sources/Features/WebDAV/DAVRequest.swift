import Basics
import HTTPAPI
import Objects
import ObjectsFeature
import Shares

/// One WebDAV request, and the methods that deal with content.
struct DAVRequest {
    static let xmlType = "application/xml; charset=utf-8"
    static let xmlDeclaration = "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"

    let call: Call
    let path: SharePath
    let share: Share
    private let conditions: IfHeader

    init(_ call: Call) throws {
        self.call = call
        self.path = try DAVPath.parse(call.parameter)
        self.conditions = try IfHeader(call.request.header("If"))
        var share = Share(call)
        share.lockTokens = conditions.lockTokens
        self.share = share
    }

    func header(_ name: String) -> String? { call.request.header(name) }

    /// - Parameter allowed: the first one is the default.
    func depth(_ allowed: [String]) throws -> String {
        // Windows appends ",noroot" for Microsoft's own servers.
        let depth = header("Depth").map { $0.prefix { $0 != "," }.lowercased() } ?? allowed[0]
        guard allowed.contains(depth) else {
            throw ShareError(.invalid, "The header 'Depth' must be \(allowed.joined(separator: " or ")) here")
        }
        return depth
    }

    static func xmlResponse(_ status: Int, _ root: String, _ content: String) -> Response {
        let text = "\(xmlDeclaration)<D:\(root) xmlns:D=\"DAV:\">\(content)</D:\(root)>\n"
        return Response(status: status, contentType: xmlType, body: Array(text.utf8))
    }

    // MARK: Conditions

    /// What the request is about, once its conditions are checked; nil if nothing is there.
    func target(withProperties: Bool = false) async throws -> ShareEntry? {
        var entry: ShareEntry?
        if call.parameter.utf8.last == UInt8(ascii: "/") {
            entry = try await share.entry(at: path, isFolder: true, withProperties: withProperties)
        }
        // Some clients append a slash to whatever they do not know yet.
        if entry == nil { entry = try await share.entry(at: path, withProperties: withProperties) }
        guard try await holdsIfHeader(for: entry), holdsEntityTags(for: entry) else {
            throw ShareError(.conditionFailed, "A condition of the request does not hold. Reload, and try again")
        }
        return entry
    }

    func existingTarget(withProperties: Bool = false) async throws -> ShareEntry {
        guard let entry = try await target(withProperties: withProperties) else {
            throw ShareError(.notFound, "'\(path)' does not exist")
        }
        return entry
    }

    /// Whether the change must be refused if the file is replaced after the conditions were checked.
    private var dependsOnVersion: Bool {
        header("If-Match") != nil || header("If-None-Match") != nil
            || conditions.lists.contains { $0.conditions.contains(where: \.isEntityTag) }
    }

    private func holdsEntityTags(for entry: ShareEntry?) -> Bool {
        // A read has rules of its own, which the object store applies.
        guard !call.request.method.isRetrieval else { return true }
        func matches(_ tags: String) -> Bool { entry.map { Call.lists($0.entityTag ?? "*", tags) } ?? false }
        return header("If-Match").map(matches) != false
            && header("If-None-Match").map { matches($0.replacing("W/", with: "")) } != true
    }

    private func holdsIfHeader(for target: ShareEntry?) async throws -> Bool {
        for list in conditions.lists {
            var (path, entry) = (SharePath?.some(path), target)
            if let resource = list.resource {
                path = try DAVPath.parse(reference: resource, below: call.basePath)
                entry = if let path { try await share.entry(at: path) } else { nil }
            }
            var tokens: [String] = []
            if let path, let name = try? share.lockName(of: path, entry) {
                tokens = try await share.locks(beside: path).filter { $0.covers(name) }.map(\.token)
            }
            let holds = list.conditions.allSatisfy { [entry] condition in
                let text = condition.text
                return (condition.isEntityTag ? text == entry?.entityTag : tokens.contains(text)) != condition.isNegated
            }
            if holds { return true }
        }
        return conditions.lists.isEmpty
    }

    // MARK: Content

    func get() async throws -> Response {
        let entry = try await existingTarget()
        guard !entry.isFolder else {
            let text = "This is a WebDAV folder. Open it with a WebDAV client, or connect it as a network drive.\n"
            return Response(status: 200, contentType: "text/plain; charset=utf-8", body: Array(text.utf8))
        }
        var response = try await share.response(with: entry)
        response.fields.append(("Last-Modified", DateTime.httpText(entry.modifiedAt / 1_000)))
        return response
    }

    func put() async throws -> Response {
        guard header("Content-Range") == nil else {
            throw ShareError(.invalid, "A part of a file cannot be replaced. Send all of it, without 'Content-Range'")
        }
        var options = ShareUpload.Options()
        options.size = header("Content-Length").flatMap { Int64($0) }
        (options.contentType, options.isAtHand) = (header("Content-Type"), !call.request.isStreamed)
        if dependsOnVersion || !conditions.lists.isEmpty {
            let entry = try await target()
            if dependsOnVersion { options.condition = WriteCondition(exists: entry != nil, key: entry?.key) }
        }
        let upload = try await share.beginUpload(to: path, options)
        let tag = try await upload.receive(from: BodyReader(call.request))
        return Response(status: upload.replaces ? 204 : 201, fields: [("ETag", tag)])
    }

    func delete() async throws -> Response {
        let entry = try await existingTarget()
        if entry.isFolder { _ = try depth(["infinity"]) }
        try await share.remove(entry, isRecursive: true, ifUnchanged: dependsOnVersion)
        return Response(status: 204)
    }

    func makeFolder() async throws -> Response {
        guard call.request.body.isEmpty else {
            throw Problem(status: 415, title: "UNSUPPORTED_MEDIA_TYPE", detail: "Send MKCOL without a body")
        }
        if !conditions.lists.isEmpty { _ = try await target() }
        try await share.makeFolder(at: path)
        return Response(status: 201)
    }

    func transfer(isMove: Bool) async throws -> Response {
        let overwrite = header("Overwrite")?.uppercased() ?? "T"
        guard let reference = header("Destination"), ["T", "F"].contains(overwrite) else {
            throw ShareError(.invalid, "Send the header 'Destination', and 'Overwrite' only as T or F")
        }
        guard let destination = try DAVPath.parse(reference: reference, below: call.basePath) else {
            let detail = "The destination must be below \(call.basePath)\(DAVPath.prefix)/"
            throw Problem(status: 502, title: "BAD_GATEWAY", detail: detail)
        }
        let (entry, replaces) = (try await existingTarget(), overwrite == "T")
        let isDeep = try !entry.isFolder || depth(isMove ? ["infinity"] : ["infinity", "0"]) != "0"
        do {
            let hasReplaced =
                if isMove {
                    try await share.move(entry, to: destination, replaces: replaces, ifUnchanged: dependsOnVersion)
                } else {
                    try await share.copy(entry, to: destination, replaces: replaces, withMembers: isDeep)
                }
            return Response(status: hasReplaced ? 204 : 201)
        } catch let error as ShareError where error.kind == .exists {
            throw ShareError(.conditionFailed, error.description)
        }
    }
}
