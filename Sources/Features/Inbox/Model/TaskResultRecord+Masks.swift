import JSON
import ProcessEngine
import Records

extension TaskResultRecord {
    private static let mask = JSONValue.string("***")

    /// Masks what was entered for sensitive variables. Fields are recognised by the last name of their path.
    ///
    /// - Parameter element: the task's element instance, or the instance that a form has started.
    mutating func hide(_ variables: VariableDocument, at element: Key, in transaction: Transaction) throws {
        let hidden = try transaction.hiddenValues(in: variables, ofElement: element)
        guard !hidden.isEmpty, let content else { return }
        let (names, texts) = (Set(hidden.map(\.name)), Set(hidden.map(\.text)))
        func masked(_ value: JSONValue, isQuoting: Bool) -> JSONValue {
            switch value {
            case .string(let text) where isQuoting: return texts.contains(text) ? Self.mask : value
            case .array(let items): return .array(items.map { masked($0, isQuoting: isQuoting) })
            case .object(var object):
                for (key, inner) in object.members.map({ ($0.key, $0.value) }) {
                    // Texts and tables of the form may show what its fields hold.
                    object.set(key, masked(inner, isQuoting: key == "inserts" || key == "rows"))
                }
                guard let name = object["path"]?.arrayValue?.last?.stringValue, names.contains(name) else {
                    return .object(object)
                }
                for key in ["options", "unshown"] { object.remove(key) }
                object.set("type", .string("textfield"))
                object.set("value", Self.mask)
                return .object(object)
            default: return value
            }
        }
        func masked(variable value: JSONValue, named name: String) -> JSONValue {
            switch value {
            case .array(let items): return .array(items.map { masked(variable: $0, named: name) })
            case .object(var object):
                for member in object.members {
                    object.set(member.key, masked(variable: member.value, named: member.key))
                }
                return .object(object)
            default: return names.contains(name) ? Self.mask : value
            }
        }
        var shown = (try? JSONParser.parse(content, limits: JSONLimits(depth: 256)))?.objectValue ?? JSONObject()
        if let components = shown["components"] { shown.set("components", masked(components, isQuoting: false)) }
        if let kept = shown["variables"] { shown.set("variables", masked(variable: kept, named: "")) }
        self.content = String(decoding: JSONValue.object(shown).serialized(), as: UTF8.self)
    }
}
