import Basics

/// Makes random expressions that mostly make sense. The same seed gives the same expression, with its values either
/// written out or as variables.
struct RandomExpression {
    /// Values that stand for themselves or for a variable, by name.
    static let values = [
        "v0": "0", "v1": "1", "v2": "2.5", "v3": "3", "v4": "\"a\"", "v5": "\"text\"", "v6": "true", "v7": "false",
        "v8": "null",
        "v9": "@\"2024-01-31\"", "v10": "@\"P1D\"", "v11": "@\"P1M\"", "v12": "@\"10:00:00Z\"", "v13": "[1, 5, 4]",
        "v14": "{x: 1, y: {x: 2}}", "v15": "[{x: 1, item: 3}, {x: 2}]", "v16": "[1..3]", "v17": "[]",
    ]
    private static let names = RandomExpression.values.keys.sorted()

    private var generator: SplitMix64
    private let isLiteral: Bool

    init(seed: UInt64, isLiteral: Bool) {
        self.generator = SplitMix64(seed: seed)
        self.isLiteral = isLiteral
    }

    private mutating func one(of texts: [String]) -> String { texts[self.generator.next(below: texts.count)] }

    private mutating func leaf(_ names: [String]) -> String {
        if !names.isEmpty, self.generator.chance(50) { return self.one(of: names) }
        let name = self.one(of: RandomExpression.names)
        return self.isLiteral ? RandomExpression.values[name] ?? name : name
    }

    /// - Parameter names: what the expression around this one binds.
    mutating func make(depth: Int, names: [String] = []) -> String {
        if depth <= 0 { return self.leaf(names) }
        let first = self.make(depth: depth - 1 - self.generator.next(below: 2), names: names)
        let second = self.make(depth: depth - 1 - self.generator.next(below: 2), names: names)
        let name = self.one(of: ["i", "x", "item", "partial", "f", "count"])
        let inner = self.make(depth: depth - 1, names: names + [name])
        switch self.generator.next(below: 18) {
        case 0: return "(\(first)) \(self.one(of: ["+", "-", "*", "/"])) (\(second))"
        case 1: return "(\(first)) \(self.one(of: ["=", "!=", "<", "<=", ">", ">="])) (\(second))"
        case 2: return "(\(first)) \(self.one(of: ["and", "or"])) (\(second))"
        case 3: return "(\(first)) in (\(self.one(of: ["", "< ", "> ", "= "]))(\(second)))"
        case 4: return "if \(first) then \(second) else \(inner)"
        case 5: return "[\(first), \(second)]"
        case 6: return "{\(name): \(first), k: \(inner)}\(self.one(of: ["", ".k"]))"
        case 7: return "for \(name) in (\(first)) return \(inner)"
        case 8: return "\(self.one(of: ["some", "every"])) \(name) in (\(first)) satisfies \(inner)"
        case 9: return "(\(first))[(\(self.make(depth: depth - 1, names: names + ["item", "x"]))) = (\(second))]"
        case 10: return "(function(\(name), k) \(inner))(\(first), \(second))"
        case 11: return "{f: function(\(name)) \(inner), r: f(\(first))}.r"
        case 12: return "{g: for \(name) in 1..2 return function(k) \(inner), r: g[1](\(first))}.r"
        case 13: return "sort(\(first), function(a, b) a < b)"
        case 14:
            return "\(self.one(of: ["count", "sum", "max", "string", "not", "abs", "flatten", "is defined"]))(\(first))"
        case 15:
            return "\(self.one(of: ["get or else", "contains", "append", "before", "modulo"]))(\(first), \(second))"
        case 16: return "(\(first)).\(self.one(of: ["x", "y", "year", "days", "start"]))"
        default: return "(\(first)) instance of \(self.one(of: ["number", "string", "list<number>", "Any"]))"
        }
    }
}
