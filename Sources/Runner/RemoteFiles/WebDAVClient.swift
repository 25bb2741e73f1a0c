import CCurl
import Foundation
import JobKit
import XMLReading

struct WebDAVClient: CurlClient {
    private static let question = """
        <?xml version="1.0" encoding="utf-8"?><propfind xmlns="DAV:"><prop>\
        <resourcetype/><getcontentlength/><getlastmodified/><getetag/></prop></propfind>
        """

    let session: CurlSession

    func url(of path: RemotePath) -> String { server.origin + "/" + path.encoded }

    func list(_ folder: RemotePath) throws -> [RemoteFile] {
        let purpose = "list \(quoted(folder.text))"
        guard let entries = try entries(at: folder.child(""), depth: 1, to: purpose),
            entries.isEmpty || entries.contains(where: \.isFolder)
        else { throw session.failure("NOT_FOUND", purpose, "there is no such folder") }
        return entries.filter { !$0.isFolder }.map(\.file)
    }

    /// Every deletion and replacement asks this first, because on a folder they would remove all that is in it.
    func file(at path: RemotePath) throws -> RemoteFile? {
        guard let entry = try entries(at: path, depth: 0, to: "read \(quoted(path.text))")?.first else { return nil }
        guard !entry.isFolder else { throw path.folderFailure }
        return entry.file
    }

    func makeFolder(_ folder: RemotePath) throws {
        let purpose = "create \(quoted(folder.text))"
        guard !folder.isBase, try entries(at: folder.child(""), depth: 0, to: purpose) == nil else { return }
        try makeFolder(folder.parent)
        try session.send(.init(url: url(of: folder.child("")), method: "MKCOL"), to: purpose)
        // Another job has been quicker.
        if session.status != 405 { try checkStatus(purpose) }
    }

    func rename(_ path: RemotePath, to target: RemotePath, replacing: Bool) throws {
        let (purpose, replaces) = ("write \(quoted(target.text))", try replacing && file(at: target) != nil)
        // Servers compare this with the header Host, which has no default port.
        let defaultPort = server.origin.hasPrefix("https:") ? 443 : 80
        let origin = server.origin.dropLast(server.port == defaultPort ? ":\(defaultPort)".count : 0)
        let headers = ["Destination: \(origin)/\(target.encoded)", "Overwrite: \(replaces ? "T" : "F")"]
        try session.send(.init(url: url(of: path), method: "MOVE", headers: headers), to: purpose)
        try checkStatus(purpose)
    }

    func delete(_ path: RemotePath) throws {
        let purpose = "delete \(quoted(path.text))"
        try session.send(.init(url: url(of: path), method: "DELETE"), to: purpose)
        try checkStatus(purpose)
    }

    func checkStatus(_ purpose: String) throws {
        let reason = "the server responded with status \(session.status)"
        switch session.status {
        case 200, 201, 204: return
        case 300..<400:
            throw session.failure("CONNECTION", purpose, "\(reason), a redirect. Use the final URL", isFinal: true)
        case 401:
            let text = "the login was refused. Check the connection's user, password and auth"
            throw session.failure("LOGIN", purpose, text, isFinal: true)
        case 404: throw session.failure("NOT_FOUND", purpose, "there is no such file or folder")
        case 507: throw session.failure("DISK_FULL", purpose, reason)
        default: throw session.failure("FILE", purpose, reason)
        }
    }

    /// Nil if nothing is there.
    private func entries(at path: RemotePath, depth: Int, to purpose: String) throws -> [Entry]? {
        let headers = ["Depth: \(depth)", "Content-Type: application/xml; charset=utf-8"]
        let request = CurlSession.Request(url: url(of: path), method: "PROPFIND", headers: headers, body: Self.question)
        let body = try session.listing(request, to: purpose)
        if session.status == 404 { return nil }
        if session.status != 207 { try checkStatus(purpose) }
        var format = XMLFormat(name: "WebDAV", root: "multistatus", rootNamespaces: ["DAV:"])
        format.fileBytes = CurlSession.listingBytes
        do {
            let document = try XMLReader.read(body, format: format)
            return document.children(of: 0, "response").compactMap { Entry(document, response: $0) }
        } catch {
            throw session.failure("BAD_CONTENT", purpose, "the response is not WebDAV. \(error.message)", isFinal: true)
        }
    }

    private struct Entry {
        var file: RemoteFile
        var isFolder = false

        init?(_ document: XMLReading.XMLDocument, response: Int) {
            guard let href = document.child(of: response, "href").map({ document[$0].text }),
                case let groups = document.children(of: response, "propstat"), !groups.isEmpty
            else { return nil }
            let last = AllowedFolders.names(in: href.trimmingCharacters(in: .whitespacesAndNewlines)).last ?? ""
            // A name that is not UTF-8 keeps its readable part, so that patterns and messages can use it.
            let readable = last.replacing(/%[89A-Fa-f][0-9A-Fa-f]/, with: "\u{FFFD}")
            file = RemoteFile(
                name: last.removingPercentEncoding ?? readable.removingPercentEncoding ?? readable + "\u{FFFD}"
            )
            let lists = groups.flatMap { document.children(of: $0, "prop") }
            // Properties that a file does not have are listed too, but empty.
            for property in lists.flatMap({ document[$0].children }) {
                let text = document[property].text.trimmingCharacters(in: .whitespacesAndNewlines)
                switch document[property].name {
                case "resourcetype": isFolder = isFolder || document.child(of: property, "collection") != nil
                case "getcontentlength": file.size = Listing.size(text) ?? file.size
                case "getlastmodified": if case let time = ccurl_parse_date(text), time >= 0 { file.modified = time }
                // Apache's ETag is weak during a file's first second.
                case "getetag": file.tag += text.trimmingPrefix("W/")
                default: break
                }
            }
        }
    }
}
