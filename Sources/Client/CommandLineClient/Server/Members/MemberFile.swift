import Glibc
import JSON

/// Remembers the members behind the addresses that a user gives, so that a later command survives the loss of those.
/// It only saves time and trouble, so its failures are ignored.
struct MemberFile: Equatable, Sendable {
    private static let entryLimit = 32

    let path: String

    /// Nil for a user without a home.
    static var standard: MemberFile? {
        if let contexts = SystemInfo.environment("THALWEG_CONFIG") {
            return contexts.hasPrefix("/dev/") ? nil : MemberFile(path: contexts + ".members")
        }
        let folder = SystemInfo.environment("XDG_CACHE_HOME") ?? SystemInfo.environment("HOME").map { "\($0)/.cache" }
        return folder.map { MemberFile(path: "\($0)/thalweg/members.json") }
    }

    func load(for given: [ServerAddress]) -> MemberList? {
        guard let entry = self.entries.first(where: { $0.text("url") == Self.name(of: given) }),
            let list = entry.member("list"), let source = try? ServerAddress(list.text("source"))
        else { return nil }
        return MemberList(list, from: source)
    }

    /// - Parameter list: nil forgets them.
    func save(_ list: MemberList?, for given: [ServerAddress]) {
        let name = Self.name(of: given)
        var entries = Array(self.entries.filter { $0.text("url") != name }.suffix(Self.entryLimit - 1))
        if let list { entries.append(JSONValue(members: ["url": .string(name), "list": list.document])) }
        try? PrivateFile.replace(self.path, with: JSONValue.array(entries))
    }

    private static func name(of given: [ServerAddress]) -> String { given.map(\.base).joined(separator: ",") }

    /// The file decides where credentials go, so it counts only if nobody else can have written it.
    private var entries: [JSONValue] {
        var facts = stat()
        guard lstat(self.path, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG, facts.st_mode & 0o077 == 0,
            facts.st_uid == geteuid(), let bytes = try? FileContents.read(self.path, limit: 1 << 20)
        else { return [] }
        return (try? JSONParser.parse(bytes))?.arrayValue ?? []
    }
}
