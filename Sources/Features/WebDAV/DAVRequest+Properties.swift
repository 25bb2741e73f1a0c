import Basics
import HTTPAPI
import Objects
import Shares

extension DAVRequest {
    /// A listing waits in memory up to this size, and in the spool beyond it.
    private static let partBytes = 1 << 20

    func findProperties() async throws -> Response {
        let body = call.request.body.isEmpty ? nil : try DAVElement.parse(call.request.body, root: "propfind")
        var writer = try PropertyWriter(body)
        writer.basePath = call.basePath
        let depth = try depth(["infinity", "0", "1"])
        let entry = try await existingTarget(withProperties: writer.wantsDead)
        guard depth != "infinity" || !entry.isFolder else {
            return Self.xmlResponse(403, "error", "<D:propfind-finite-depth/>")
        }
        if writer.wantsLocks { writer.note(try await share.locks(beside: path)) }
        writer.text = Self.xmlDeclaration + "<D:multistatus xmlns:D=\"DAV:\">\n"
        let href = DAVPath.href(path.names, isFolder: entry.isFolder, below: call.basePath)
        writer.add(entry, href: href)
        var spooled = call.spooledBody()
        if depth == "1", entry.isFolder {
            try await share.list(entry, withProperties: writer.wantsDead) { members in
                for member in members {
                    writer.add(member, href: href + member.name.percentEncoded + (member.isFolder ? "/" : ""))
                    guard writer.text.utf8.count >= Self.partBytes else { continue }
                    try await spooled.add(Array(writer.text.utf8), inFront: false)
                    writer.text.removeAll(keepingCapacity: true)
                }
            }
        }
        writer.text += "</D:multistatus>\n"
        if spooled.isEmpty {
            return Response(status: 207, contentType: Self.xmlType, body: Array(writer.text.utf8))
        }
        try await spooled.add(Array(writer.text.utf8), inFront: false)
        return Response(status: 207, contentType: Self.xmlType, spooled: spooled)
    }

    func patchProperties() async throws -> Response {
        var changes: [(name: String, value: String?)] = []
        for instruction in try DAVElement.parse(call.request.body, root: "propertyupdate").children {
            let isSet = instruction.name == DAVElement.dav("set")
            guard isSet || instruction.name == DAVElement.dav("remove") else { continue }
            changes += (instruction["prop"]?.children ?? []).map { (name: $0.name, value: isSet ? $0.xml : nil) }
        }
        guard !changes.isEmpty else { throw ShareError(.invalid, "The request sets or removes no property") }
        let entry = try await existingTarget()
        var seen: Set<String> = []
        let names = changes.map(\.name).filter { seen.insert($0).inserted }
        let (live, dead) = (names.filter { LiveProperty($0) != nil }, names.filter { LiveProperty($0) == nil })
        if live.isEmpty { try await share.setProperties(of: entry, changes) }
        let href = DAVPath.href(path.names, isFolder: entry.isFolder, below: call.basePath)
        var text = "<D:response><D:href>\(href)</D:href>"
        for (names, status) in [(live, "403 Forbidden"), (dead, live.isEmpty ? "200 OK" : "424 Failed Dependency")] {
            if !names.isEmpty { PropertyWriter.appendGroup(names.map(DAVElement.empty).joined(), status, to: &text) }
        }
        return Self.xmlResponse(207, "multistatus", text + "</D:response>")
    }
}
