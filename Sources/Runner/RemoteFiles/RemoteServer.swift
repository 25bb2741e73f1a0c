import Basics
import Foundation
import JobKit

/// The server that a connection names.
struct RemoteServer: Sendable {
    enum Kind: String {
        case sftp, ftps, webdav, smb, ssh

        fileprivate var example: String {
            switch self {
            case .ssh: "ssh://server.example.com"
            case .smb: #"smb://files.example.com/share/folder or \\files.example.com\share\folder"#
            default: "\(schemes[0])://files.example.com/folder"
            }
        }

        fileprivate var schemes: [String] {
            switch self {
            case .sftp, .smb, .ssh: [rawValue]
            case .ftps: ["ftps", "ftp"]
            case .webdav: ["https", "http"]
            }
        }
    }

    let kind: Kind
    let settings: [String: String]
    let secrets: [String: String]
    /// In lower case; an IPv6 address is in brackets.
    let host: String
    let port: Int
    /// The start of every URL.
    let origin: String
    /// The folder in the URL, which no path leaves; nil if the URL has none.
    private let folder: RemotePath?

    /// - Parameter kinds: permission to fetch files is not permission to run commands.
    init(_ connection: Connection?, among kinds: [Kind] = [.sftp, .ftps, .webdav, .smb]) throws(JobFailure) {
        guard let connection, let kind = Kind(rawValue: connection.type), kinds.contains(kind) else {
            let names = [kinds.dropLast().map(\.rawValue).joined(separator: ", "), kinds[kinds.count - 1].rawValue]
            let wanted = names.filter { !$0.isEmpty }.joined(separator: " or ")
            throw Self.failure("The connection must be of type \(wanted), not '\(connection?.type ?? "")'")
        }
        try self.init(kind, settings: connection.settings, secrets: connection.secrets)
    }

    init(_ kind: Kind, settings: [String: String], secrets: [String: String]) throws(JobFailure) {
        var text = settings["url"] ?? ""
        if kind == .smb, text.hasPrefix(#"\\"#) {
            let parts = text.split { $0 == "\\" || $0 == "/" }.map(String.init)
            text = "smb://" + (parts.prefix(1) + parts.dropFirst().map(\.percentEncoded)).joined(separator: "/")
        }
        guard let url = URLComponents(string: text), var scheme = url.scheme?.lowercased(),
            kind.schemes.contains(scheme), url.user == nil, url.query == nil, url.fragment == nil,
            let host = url.encodedHost?.lowercased(), !host.isEmpty, (1...65_535).contains(url.port ?? 1),
            host.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:[]".contains($0)) }),
            var names = RemotePath.names(in: url.path), kind != .ssh || names.isEmpty,
            // libsmbclient takes no IPv6 address.
            kind != .smb || !names.isEmpty && !host.contains(":")
        else { throw Self.failure("The setting 'url' must look like \(kind.example), without a login") }
        if kind == .ftps {
            // To libcurl, ftps:// means implicit TLS.
            scheme = settings["tls"].map { $0 == "implicit" } ?? (url.port == 990) ? "ftps" : "ftp"
        }
        let port = url.port ?? ["sftp": 22, "ssh": 22, "smb": 445, "ftp": 21, "ftps": 990, "http": 80][scheme] ?? 443
        let isInLoginFolder = [.sftp, .ftps].contains(kind) && names.first == "~"
        let hasFolder = !names.isEmpty
        if isInLoginFolder { names.removeFirst() }
        folder = hasFolder ? RemotePath(names: names, isAbsolute: !isInLoginFolder, baseCount: names.count) : nil
        (self.kind, self.settings, self.secrets, self.host, self.port) = (kind, settings, secrets, host, port)
        origin = "\(scheme)://\(host):\(port)"
    }

    private static func failure(_ text: String) -> JobFailure { JobFailure("CONNECTION", text, isFinal: true) }

    /// The fingerprints in the setting `hostKey`, as `ssh-keygen -l` prints them.
    var hostKeys: [String] {
        (settings["hostKey"] ?? "").split { $0 == "," || $0.isWhitespace }.map { String($0.prefix { $0 != "=" }) }
    }

    /// The same for all spellings of a name that the server takes for one.
    func identity(of name: String) -> String { kind == .smb ? name.lowercased() : name }

    func path(_ text: String) throws(JobFailure) -> RemotePath {
        guard kind != .smb || !text.hasPrefix(#"\\"#) else {
            throw .invalid("\(quoted(text)) names a server. Give the path below the connection's 'url'")
        }
        guard let names = RemotePath.names(in: kind == .smb ? text.replacing("\\", with: "/") : text) else {
            throw .notAllowed(
                "The remote path \(quoted(text)) is not allowed. "
                    + "Use at most \(RemotePath.byteLimit) bytes, without '..' or control characters"
            )
        }
        for name in names where kind == .smb { try SMBClient.check(name: name) }
        var path = folder ?? RemotePath(names: [], isAbsolute: text.utf8.first == UInt8(ascii: "/"), baseCount: 0)
        path.names += names
        return path
    }
}

/// A file or folder on a server.
struct RemotePath: Sendable, Equatable {
    static let byteLimit = 4_096

    var names: [String]
    /// Otherwise it starts in the folder that the user is in after the login.
    let isAbsolute: Bool
    /// How many of the names come from the connection's URL.
    let baseCount: Int

    /// Nil for a path that could leave its folder, or end a command of the protocol.
    static func names(in text: String) -> [String]? {
        let names = AllowedFolders.names(in: text)
        // Servers on Windows also split at backslashes.
        let parts = text.utf8.split { $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: "\\") }
        let isSafe = !parts.contains { $0.elementsEqual("..".utf8) } && !text.utf8.contains { $0 < 32 || $0 == 127 }
        return isSafe && text.utf8.count <= byteLimit ? names : nil
    }

    var name: String { names.last ?? "" }
    var isBase: Bool { names.count == baseCount }
    var parent: RemotePath { RemotePath(names: names.dropLast(), isAbsolute: isAbsolute, baseCount: baseCount) }

    var folderFailure: JobFailure { .invalid("\(quoted(text)) is a folder. Name a file") }

    func child(_ name: String) -> RemotePath {
        RemotePath(names: names + [name], isAbsolute: isAbsolute, baseCount: baseCount)
    }

    /// A file in this folder that one attempt at a job uses for a while.
    func hidden(_ ending: String, of jobKey: String, _ attempt: Int) -> RemotePath {
        child(".thalweg-\(jobKey)-\(attempt).\(ending)")
    }

    /// The folders from the connection's own down to this one, without the former.
    var lineage: [RemotePath] { names.count > baseCount ? parent.lineage + [self] : [] }

    /// For commands.
    var onServer: String { (isAbsolute ? "/" : "") + names.joined(separator: "/") }

    /// For URLs, without a slash at either end.
    var encoded: String { names.map(\.percentEncoded).joined(separator: "/") }

    /// For results and messages: what a step has to write to mean this path.
    var text: String {
        let text = baseCount == 0 ? onServer : names.dropFirst(baseCount).joined(separator: "/")
        return text.isEmpty ? "." : text
    }
}
