import CommandLineClient
import Hashing
import JSON

/// What `apply` has made for a project, and so may prune. It is kept in the tenant as the deployed file
/// `NAME.applied.json`, which needs no further permission and is in every backup.
struct Ledger: Equatable {
    static let suffix = ".applied.json"

    /// By kind and name. For a resource, the digests of the files that were deployed. For a setting, its identity; none
    /// while it is being made.
    var marks: [[String]: Set<String>] = [:]
    let fileName: String

    static func digest(_ content: [UInt8]) -> String { String(Digest.hexadecimal(Digest.of(content)).prefix(32)) }

    init(of project: Project, among items: [DeployedItem], in tenant: Tenant) async throws {
        fileName = project.name + Self.suffix
        guard let item = items.first(where: { [fileName] in $0.kind == "resource" && $0.id == fileName }) else {
            return
        }
        let content = try await tenant.content(item.latest.key, kind: item.kind)
        guard let entries = (try? JSONParser.parse(content))?.member("made")?.arrayValue else {
            throw ClientFailure.refused("The resource \(fileName) is damaged. Delete it, and apply the project again")
        }
        for entry in entries {
            marks[[entry.text("kind"), entry.text("name")]] = Set(
                entry.member("marks")?.arrayValue?.compactMap(\.stringValue) ?? []
            )
        }
    }

    func save(in tenant: Tenant) async throws {
        let entries = marks.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { key, marks in
            JSONValue(members: [
                "kind": .string(key[0]), "name": .string(key[1]), "marks": .array(marks.sorted().map { .string($0) }),
            ])
        }
        let file = MultipartForm.File(
            name: fileName,
            content: JSONValue(members: ["made": .array(entries)]).serialized()
        )
        _ = try await tenant.session.connection.send(
            .deploy(MultipartForm(files: [file], tenantID: tenant.session.connection.tenant))
        )
    }

    func hasMade(_ setting: Setting) -> Bool {
        marks[[setting.kind.rawValue, setting.name]].map { $0.isEmpty || $0.contains(setting.identity) } ?? false
    }
}
