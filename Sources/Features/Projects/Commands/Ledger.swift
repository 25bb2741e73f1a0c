import Basics
import CommandLineClient
import JSON

/// What a project has, and what `apply` has made for it and so may prune. It is kept in the tenant as the deployed file
/// `NAME.applied.json`, which needs no further permission and is in every backup.
struct Ledger: Equatable {
    static let suffix = ".applied.json"

    let fileName: String
    let project: String
    /// Where a project without a name of its own is; see `Project.origin`.
    var origin: String?
    /// What it has made or adopted. For a resource, the digests of the files that were deployed. For a setting, its
    /// identity; none while it is being made.
    var marks: [ItemID: Set<String>] = [:]
    /// What its folder had when it was last applied.
    var claims: Set<ItemID> = []
    /// Whose values it was last applied with.
    var environment: String?
    /// The paths that it took files from although Git ignores them.
    var generatedPaths: [String] = []
    /// False if it is not stored yet, or release 0.3.0 wrote it, which recorded only the marks.
    var isComplete = false

    /// For messages.
    var title: String { "the project \(project)" + (origin.map { " at \($0)" } ?? "") }

    static func digest(_ content: [UInt8]) -> String { String(Digest.hexadecimal(Digest.of(content)).prefix(32)) }

    static func isLedger(_ id: ItemID) -> Bool { id.kind == ItemID.file && id.name.hasSuffix(suffix) }

    init(fileName: String, project: String) {
        self.fileName = fileName
        self.project = project
    }

    /// Nil if the file is no ledger.
    init?(_ content: [UInt8], named fileName: String) {
        guard let document = try? JSONParser.parse(content), let made = document.member("made")?.arrayValue else {
            return nil
        }
        func id(_ entry: JSONValue) -> ItemID { ItemID(entry.text("kind"), entry.text("name")) }
        func texts(_ list: JSONValue?) -> [String] { list?.arrayValue?.compactMap(\.stringValue) ?? [] }
        let project = document.member("project")?.stringValue ?? String(fileName.dropLast(Self.suffix.count))
        self.init(fileName: fileName, project: project)
        for entry in made { marks[id(entry)] = Set(texts(entry.member("marks"))) }
        let has = document.member("has")?.arrayValue
        claims = Set((has ?? made).map(id))
        isComplete = has != nil
        origin = document.member("origin")?.stringValue
        environment = document.member("environment")?.stringValue
        generatedPaths = texts(document.member("generated"))
    }

    var form: MultipartForm.File {
        func entry(_ id: ItemID) -> JSONFields { JSONFields(texts: ["kind": id.kind, "name": id.name]) }
        var document = JSONFields(texts: ["project": project, "origin": origin, "environment": environment])
        document["made"] = .array(
            marks.sorted { $0.key < $1.key }.map { id, marks in
                var fields = entry(id)
                fields["marks"] = .array(marks.sorted().map { .string($0) })
                return fields.value
            }
        )
        document["has"] = isComplete ? .array(claims.sorted().map { entry($0).value }) : nil
        document["generated"] = generatedPaths.isEmpty ? nil : .array(generatedPaths.map { .string($0) })
        return MultipartForm.File(name: fileName, content: document.value.serialized())
    }

    func hasMade(_ setting: Setting) -> Bool {
        marks[setting.id].map { $0.isEmpty || $0.contains(setting.identity) } ?? false
    }

    /// - Parameter source: the version's.
    func hasDeployed(_ version: DeployedItem.Version, _ source: [UInt8]) -> Bool {
        marks[version.whole]?.contains(Self.digest(source)) ?? false
    }
}
