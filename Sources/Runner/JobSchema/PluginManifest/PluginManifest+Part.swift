package import JSON
import JSONSchema

extension PluginManifest {
    /// One job, trigger, connection type, function, broker or page.
    package struct Part: Sendable {
        package let name: String
        /// Like `acme.hello`.
        package let fullName: String
        package let summary: String
        package let json: JSONObject
        /// Of a function.
        package let parameters: [String]
        private let schemas: [String: TypeSchema]

        /// Rules that an object or a list breaks whatever the values in it are.
        private static let structuralRules = [
            "type", "required", "additionalProperties", "propertyNames", "minItems", "maxItems",
        ]

        /// - Parameter keys: `parameters`, and those that hold a JSON Schema.
        init(_ name: String, of id: String, _ section: Section, keys: [String]) throws(PluginError) {
            (self.name, fullName, json) = (name, "\(id).\(name)", section.object)
            summary = try section.text("description") ?? ""
            parameters = try section.texts("parameters", "the names of its parameters") { !$0.isEmpty }
            var schemas: [String: TypeSchema] = [:]
            for key in keys where key != "parameters" {
                guard let schema = section[key] else { continue }
                do { schemas[key] = try TypeSchema(json: schema.serialized()) } catch {
                    throw PluginError("\(fileName): '\(section.path)\(key)' is not a valid JSON Schema: \(error)")
                }
            }
            if let rule = section["arguments"]?.objectValue?[Self.harmlessKeyword] {
                do { schemas[Self.harmlessKeyword] = try TypeSchema(json: Self.schema(ofRule: rule)) } catch {
                    throw PluginError(
                        "\(fileName): '\(section.path)arguments.\(Self.harmlessKeyword)' must be true, false or a "
                            + "JSON Schema: \(error)"
                    )
                }
            }
            self.schemas = schemas
        }

        /// It stands in the schema of the arguments, where nodes and runners of release 0.5.0 ignore it.
        private static let harmlessKeyword = "x-harmless"

        private static func schema(ofRule rule: JSONValue) -> [UInt8] {
            rule.boolValue.map { Array(($0 ? "{}" : #"{"not": {}}"#).utf8) } ?? rule.serialized()
        }

        /// Whether the job declares that repeating it with these arguments does no harm.
        package func isHarmlessToRepeat(_ with: JSONValue) -> Bool {
            let arguments = completed(with.objectValue ?? JSONObject(), as: "arguments")
            return schemas[Self.harmlessKeyword]?.validate(.object(arguments)).isValid ?? false
        }

        /// The values without nulls, and with the defaults of the schema under `key`.
        package func completed(_ values: JSONObject, as key: String) -> JSONObject {
            var result = JSONObject()
            for member in values.members where !member.value.isNull { result.set(member.key, member.value) }
            for property in json[key]?.objectValue?["properties"]?.objectValue?.members ?? []
            where result[property.key] == nil {
                if let value = property.value.objectValue?["default"] { result.set(property.key, value) }
            }
            return result
        }

        /// Why values do not fit the schema under `key`; nil if they do.
        ///
        /// - Parameter unknown: the paths of values that are known only at run time.
        package func problem(with values: JSONObject, as key: String, unknown: [[String]] = []) -> String? {
            let violations = violations(of: values, as: key).filter { violation in
                let path = violation.pointer.split(separator: "/", omittingEmptySubsequences: false).dropFirst().map {
                    String($0).replacing("~1", with: "/").replacing("~0", with: "~")
                }
                if unknown.contains(where: { path.starts(with: $0) }) {
                    return violation.rule == "additionalProperties"
                }
                return !unknown.contains { $0.starts(with: path) } || Self.structuralRules.contains(violation.rule)
            }
            guard !violations.isEmpty else { return nil }
            return "The \(key) of '\(fullName)' do not fit its schema: "
                + violations.prefix(5).map { explained($0, as: key) }.joined(separator: "; ")
        }

        /// A pattern is hard to read, so the property's description follows it.
        private func explained(_ violation: Violation, as key: String) -> String {
            let name = String(violation.pointer.dropFirst().prefix { $0 != "/" })
            let property = json[key]?.objectValue?["properties"]?.objectValue?[name]?.objectValue
            guard violation.rule == "pattern", let text = property?["description"]?.stringValue else {
                return violation.description
            }
            return "\(violation.description). Expected: \(text.hasSuffix(".") ? String(text.dropLast()) : text)"
        }

        private func violations(of values: JSONObject, as key: String) -> [Violation] {
            schemas[key]?.validate(.object(completed(values, as: key))).violations ?? []
        }
    }
}
