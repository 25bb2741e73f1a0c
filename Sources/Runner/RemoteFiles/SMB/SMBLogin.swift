import JSON
import JobKit

/// How a connection of the type `smb` logs in.
struct SMBLogin {
    private static let kerberosPort = 88

    /// The key distribution centres that the connection names.
    let centres: [(host: String, port: Int)]
    private let server: RemoteServer
    private let domain: String
    private let user: String
    /// Empty for NTLM.
    private let realm: String

    init(_ server: RemoteServer) throws(JobFailure) {
        func refusal(_ text: String) -> JobFailure { JobFailure("CONNECTION", text, isFinal: true) }
        let settings = server.settings
        let parts = (settings["user"] ?? "").split(separator: "\\", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 2, let name = parts.last, !name.isEmpty, let password = server.secrets["password"] else {
            throw refusal(#"Give the setting 'user', like FIRM\ada or ada@firm.example, and the secret 'password'"#)
        }
        guard (parts + [password]).allSatisfy({ $0.utf8.count < 256 }) else {
            throw refusal("The user and the password may have at most 255 bytes each")
        }
        guard ["true", "false", nil].contains(settings["encrypt"]) else {
            throw refusal("The setting 'encrypt' must be true or false")
        }
        switch settings["auth"] {
        case "ntlm", nil:
            guard settings["kdc"] == nil else { throw refusal("The setting 'kdc' needs auth=kerberos") }
            (domain, user, realm) = (parts.count == 2 ? parts[0] : "", name, "")
        case "kerberos":
            let principal = name.split(separator: "@").map(String.init)
            guard parts.count == 1, principal.count == 2, AllowedHosts.isHost(principal[1]) else {
                throw refusal("Kerberos needs the setting 'user' with its domain, like ada@firm.example")
            }
            guard server.host.contains(where: \.isLetter) else {
                throw refusal("Kerberos needs the server's name in the setting 'url', not its address")
            }
            let upper = principal[1].uppercased()
            (domain, user, realm) = ("", "\(principal[0])@\(upper)", upper)
        default: throw refusal("The setting 'auth' must be ntlm or kerberos")
        }
        var centres: [(host: String, port: Int)] = []
        for text in (settings["kdc"] ?? "").split(whereSeparator: { $0 == "," || $0.isWhitespace }) {
            let pieces = text.split(separator: ":", maxSplits: 1).map(String.init)
            guard let host = pieces.first, AllowedHosts.isHost(host),
                let port = pieces.count == 1 ? Self.kerberosPort : UInt16(pieces[1]).map({ Int($0) })
            else { throw refusal("The setting 'kdc' must be hosts, like dc1.firm.example,dc2.firm.example:88") }
            centres.append((host, port))
        }
        (self.server, self.centres) = (server, centres)
    }

    /// The first request to `share_client.py`.
    func request() throws -> JSONValue {
        let texts = [
            "origin": server.origin, "share": try server.path(".").names[0], "domain": domain, "user": user,
            "realm": realm, "password": server.secrets["password"] ?? "",
        ]
        var request = JSONObject()
        for (name, text) in texts { request.set(name, .string(text)) }
        request.set("kdcs", .array(centres.map { .string("\($0.host):\($0.port)") }))
        request.set("encrypts", .bool(server.settings["encrypt"] != "false"))
        return .object(request)
    }
}
