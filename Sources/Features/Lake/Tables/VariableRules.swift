import Glibc
import JSON

/// Which variables are kept out of the lake, and of which only the value.
package struct VariableRules: Sendable {
    enum Treatment { case keep, mask, exclude }

    /// Bundles put a step's arguments into these. Events of release 0.2.0 do not say what they were made from.
    private static let argumentNames: Set = ["with", "_with"]

    package let excluded: [String]
    package let masked: [String]

    /// Names may have `*` and `?`. Case is ignored, so that `Password` is not let through by a rule for `password`.
    package init(excluded: [String] = [], masked: [String] = []) {
        self.excluded = Set(excluded.map { $0.lowercased() }).sorted()
        self.masked = Set(masked.map { $0.lowercased() }).sorted()
    }

    package func union(_ other: VariableRules) -> VariableRules {
        VariableRules(excluded: excluded + other.excluded, masked: masked + other.masked)
    }

    /// A variable that a mapping has made from a masked or excluded one is masked.
    func treatment(ofVariable members: DataMembers, in data: DataMembers.Bytes) -> Treatment {
        guard !excluded.isEmpty || !masked.isEmpty,
            let name = members.withText("name", in: data, { $0.map { String(decoding: $0, as: UTF8.self) } })
        else { return .keep }
        if Self.matches(name, excluded) { return .exclude }
        if Self.matches(name, masked) { return .mask }
        guard let origins = members.json("mappedFrom", in: data).flatMap({ try? JSONParser.parse($0) })?.arrayValue
        else {
            return Self.argumentNames.contains(name) ? .mask : .keep
        }
        return origins.contains { Self.matches($0.stringValue ?? "", excluded + masked) } ? .mask : .keep
    }

    private static func matches(_ name: String, _ patterns: [String]) -> Bool {
        let name = name.lowercased()
        return patterns.contains { $0 == name || fnmatch($0, name, 0) == 0 }
    }
}
