import JSON
import Yams

/// A YAML file with calendars and schedules, each under its name (docs/schedules.md). The server checks the
/// definitions; here they only become JSON.
struct ScheduleFile {
    private static let byteLimit = 16 << 20
    private static let depthLimit = 32
    /// An alias is written once and read many times.
    private static let valueLimit = 2_000_000

    let calendars: JSONObject
    let schedules: JSONObject

    /// - Parameter path: `-` for standard input.
    init(path: String) throws(ClientFailure) {
        let bytes =
            path == "-"
            ? try FileContents.readStandardInput(limit: Self.byteLimit)
            : try FileContents.read(path, limit: Self.byteLimit)
        try self.init(String(decoding: bytes, as: UTF8.self), name: path)
    }

    init(_ text: String, name: String) throws(ClientFailure) {
        let root: Node?
        do {
            root = try Yams.Parser(yaml: text).singleRoot()
        } catch {
            throw .usage("Expected YAML in \(name), but got: \(error)")
        }
        var room = Self.valueLimit
        let value = try root.map { (node) throws(ClientFailure) in try Self.json(node, depth: 0, &room, name) }
        let sections = value?.objectValue ?? JSONObject()
        guard !sections.isEmpty, sections.keys.allSatisfy(["calendars", "schedules"].contains),
            sections.members.allSatisfy({ $0.value.isObject })
        else { throw .usage("Expected 'schedules' or 'calendars' in \(name), each with definitions under their names") }
        self.calendars = sections["calendars"]?.objectValue ?? JSONObject()
        self.schedules = sections["schedules"]?.objectValue ?? JSONObject()
    }

    private static func json(_ node: Node, depth: Int, _ room: inout Int, _ name: String) throws(ClientFailure)
        -> JSONValue
    {
        room -= 1
        let place = "\(name), line \(node.mark?.line ?? 1)"
        guard depth < Self.depthLimit, room > 0 else { throw .usage("Expected less nesting or repetition in \(place)") }
        switch node {
        case .scalar(let scalar): return Self.json(scalar)
        case .sequence(let sequence):
            var items: [JSONValue] = []
            for item in sequence { items.append(try Self.json(item, depth: depth + 1, &room, name)) }
            return .array(items)
        case .mapping(let mapping):
            var object = JSONObject()
            for (key, value) in mapping {
                guard let key = key.scalar?.string else { throw .usage("Expected plain keys in \(place)") }
                object.set(key, try Self.json(value, depth: depth + 1, &room, name))
            }
            return .object(object)
        case .alias: throw .usage("Expected an anchor for the alias in \(place)")
        }
    }

    /// Only what JSON writes the same way is no text: not `no`, `07:30` or `2027-01-31`, as in older YAML.
    private static func json(_ scalar: Node.Scalar) -> JSONValue {
        guard scalar.style == .plain else { return .string(scalar.string) }
        switch scalar.string {
        case "true": return .bool(true)
        case "false": return .bool(false)
        case "null", "~", "": return .null
        default: return JSONNumber(text: scalar.string).map { .number($0) } ?? .string(scalar.string)
        }
    }
}
