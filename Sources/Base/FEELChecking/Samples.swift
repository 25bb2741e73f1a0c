import FEEL

/// Learns what operators and properties do with each type by evaluating them, so that the checker has no second set
/// of rules.
enum Samples {
    /// The checker has no zone files, so it takes every zone to exist.
    private struct AnyZone: TimeZoneRules {
        func offsetSeconds(zone: String, utcEpochSeconds: Int64) -> Int? { 0 }
        func offsetSeconds(zone: String, localEpochSeconds: Int64) -> Int? { 0 }
    }

    private struct Outcome {
        let left: StaticType.Kinds
        let right: StaticType.Kinds
        let result: StaticType.Kinds
    }

    static let environment = FEELEnvironment(timeZoneRules: AnyZone(), stepLimit: 2_000, depthLimit: 16)

    /// Values of every type. Local times and those in a zone are combined differently.
    static let values: [FEELValue] = [
        "2", #""a""#, "true", #"@"2027-01-31""#, #"@"12:00:00""#, #"@"12:00:00Z""#, #"@"12:00:00@Europe/Paris""#,
        #"@"2027-01-31T12:00:00""#, #"@"2027-01-31T12:00:00@Europe/Paris""#, #"@"P2D""#, #"@"P2M""#, "[1, 2]", "{a: 1}",
        "[1..2]", "function(a, b) true",
    ].compactMap { try? FEELExpression($0).evaluate(FEELContext(), environment: environment).value }

    private static let outcomes: [String: [Outcome]] = Dictionary(
        uniqueKeysWithValues: ["+", "-", "*", "/", "**", "=", "<"].map { ($0, outcomes(of: "a \($0) b")) }
    )

    private static func outcomes(of source: String) -> [Outcome] {
        guard let expression = try? FEELExpression(source) else { return [] }
        return self.values.flatMap { left in
            self.values.compactMap { right in
                let result = self.kinds(of: expression, in: FEELContext([("a", left), ("b", right)]))
                return result.isEmpty ? nil : Outcome(left: .init(of: left), right: .init(of: right), result: result)
            }
        }
    }

    private static func kinds(of expression: FEELExpression, in scope: FEELContext) -> StaticType.Kinds {
        StaticType.Kinds(of: (try? expression.evaluate(scope, environment: self.environment))?.value ?? .null)
    }

    /// Empty if the operator gives null for all such operands.
    static func result(of sign: String, _ left: StaticType.Kinds, _ right: StaticType.Kinds) -> StaticType.Kinds {
        var result: StaticType.Kinds = []
        for outcome in self.outcomes[sign] ?? [] where left.contains(outcome.left) && right.contains(outcome.right) {
            result.formUnion(outcome.result)
        }
        return result
    }

    /// Empty if no value of these types has the property.
    static func property(_ name: String, of kinds: StaticType.Kinds) -> StaticType.Kinds {
        guard let expression = try? FEELExpression("a.`\(name)`") else { return [] }
        let fitting = self.values.filter { kinds.contains(.init(of: $0)) }
        return StaticType.Kinds(fitting.map { self.kinds(of: expression, in: FEELContext([("a", $0)])) })
    }
}
