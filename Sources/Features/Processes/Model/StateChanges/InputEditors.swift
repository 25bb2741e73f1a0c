import JSON
import Records

/// Those who have changed the inputs of a run, or of the runs that it repeats. They are excluded from tasks like its
/// requester. The details of the run's changes name them.
package struct InputEditors: Hashable, Sendable {
    static let member = "editors"

    /// A list of objects with `name` and `accountKey`.
    var json = Array("[]".utf8)

    init() {}

    /// - Parameter details: those of all changes of a run.
    package init(inChanges details: [[UInt8]]) {
        let lists = details.map { (try? JSONParser.parse($0))?.objectValue?[Self.member]?.arrayValue ?? [] }
        self = lists.joined().map(Self.party).reduce(Self()) { $0.adding($1) }
    }

    init(ofRun root: Key, in state: any GroupState) throws {
        self.init(inChanges: try state.rows(ChangeRecord.self).scan(ChangeRecord.process, [.key(root)]).map(\.details))
    }

    var value: JSONValue { (try? JSONParser.parse(json)) ?? .array([]) }
    var parties: [Party] { value.arrayValue?.map(Self.party) ?? [] }

    func adding(_ party: Party) -> Self {
        guard let name = party.name, !parties.contains(party) else { return self }
        let key: JSONValue = party.accountKey.map { .string($0.description) } ?? .null
        let editor = JSONValue(members: ["name": .string(name), "accountKey": key])
        var more = self
        more.json = JSONValue.array((value.arrayValue ?? []) + [editor]).serialized()
        return more
    }

    private static func party(_ editor: JSONValue) -> Party {
        let key = editor.objectValue?["accountKey"]?.stringValue.flatMap { Int64($0) }
        return Party(name: editor.objectValue?["name"]?.stringValue, accountKey: key.map { Key($0) })
    }
}
