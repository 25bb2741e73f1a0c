/// A built-in function: its name, the forms in which it takes arguments, and what it does.
final class BuiltinFunction: Sendable {
    /// One form of a function's arguments.
    struct Signature: Sendable {
        let names: [String]
        let requiredCount: Int
        /// True when the last parameter may be given several times; an only parameter is then the list of all
        /// arguments.
        let isVariadic: Bool

        /// Reads `name, optional name?` or `list...`.
        init(_ text: String) {
            let parts = text.split(separator: ",").map { part in
                String(part.drop { $0 == " " })
            }
            self.isVariadic = text.hasSuffix("...")
            self.requiredCount = parts.filter { !$0.hasSuffix("?") }.count
            self.names = parts.map { part in
                String(part.hasSuffix("?") ? part.dropLast() : part.hasSuffix("...") ? part.dropLast(3) : part[...])
            }
        }

        /// How positional arguments fit; nil if their number does not.
        func form(at index: Int, count: Int) -> Form? {
            if self.isVariadic {
                if count < self.names.count { return nil }
                return Form(signature: index, positions: [], count: count, isGathered: self.names.count == 1)
            }
            guard self.requiredCount...self.names.count ~= count else { return nil }
            return Form(signature: index, positions: [], count: count, isGathered: false)
        }

        /// How named arguments fit; nil if their names do not.
        func form(at index: Int, given: [String]) -> Form? {
            var positions: [Int] = []
            for name in given {
                guard let position = self.names.firstIndex(of: name), !positions.contains(position) else { return nil }
                positions.append(position)
            }
            guard (0..<self.requiredCount).allSatisfy(positions.contains) else { return nil }
            let isGathered = self.isVariadic && self.names.count == 1
            return Form(
                signature: index,
                positions: positions,
                count: (positions.max() ?? -1) + 1,
                isGathered: isGathered
            )
        }
    }

    /// How the arguments of an invocation fit one of the function's forms. It follows from their number and names, not
    /// from their values.
    struct Form: Sendable {
        /// The position of the form among the function's.
        let signature: Int
        /// Where each given argument belongs; empty when they are in order.
        let positions: [Int]
        let count: Int
        /// True when all arguments are one list.
        let isGathered: Bool

        /// Arguments in the form's order, null where an optional one is missing.
        func arranged(_ values: [FEELValue]) -> [FEELValue] {
            var ordered = values
            if !self.positions.isEmpty {
                ordered = [FEELValue](repeating: .null, count: self.count)
                for (value, position) in zip(values, self.positions) { ordered[position] = value }
            }
            guard self.isGathered else { return ordered }
            if ordered.count > 1 { return [.list(ordered)] }
            switch ordered[0] {
            case .list, .null: return ordered
            default: return [.list(ordered)]
            }
        }
    }

    /// What the result of a function depends on besides its arguments.
    enum Source {
        case arguments
        case environment
        case randomness
    }

    /// Executes the function; nil when the arguments are not of its types.
    typealias Body = @Sendable (inout Evaluator, BuiltinArguments) throws(FEELEvaluationError) -> FEELValue?

    let name: String
    let signatures: [Signature]
    let source: Source
    let body: Body

    /// Forms are separated by `|`.
    init(_ name: String, _ signatures: String, source: Source = .arguments, _ body: @escaping Body) {
        self.name = name
        self.source = source
        self.signatures = signatures.split(separator: "|", omittingEmptySubsequences: false).map { part in
            Signature(String(part.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed()))
        }
        self.body = body
    }

    /// How an invocation fits the first of the function's forms that takes it; nil if none does.
    func form(count: Int, names: [String]) -> Form? {
        for (index, signature) in self.signatures.enumerated() {
            let form = names.isEmpty ? signature.form(at: index, count: count) : signature.form(at: index, given: names)
            if let form { return form }
        }
        return nil
    }

    /// All functions by name.
    static let all: [String: BuiltinFunction] = {
        var functions: [String: BuiltinFunction] = [:]
        let groups = [
            BuiltinFunction.conversions, BuiltinFunction.strings, BuiltinFunction.patterns, BuiltinFunction.lists,
            BuiltinFunction.selections, BuiltinFunction.aggregates, BuiltinFunction.numbers, BuiltinFunction.temporals,
            BuiltinFunction.ranges, BuiltinFunction.contexts, BuiltinFunction.others,
        ]
        for group in groups {
            for function in group { functions[function.name] = function }
        }
        return functions
    }()
}

/// The arguments of one invocation, in the order of the form they fit.
struct BuiltinArguments {
    let values: [FEELValue]
    /// The position of the form among the function's.
    let signature: Int

    init(_ values: [FEELValue], signature: Int) {
        self.values = values
        self.signature = signature
    }

    var count: Int { self.values.count }

    /// The same with the only element of a list in place of the list (DMN 1.3, 10.3.2.9.4); nil if there is no such
    /// list.
    var elements: BuiltinArguments? {
        var values = self.values
        var isChanged = false
        for index in values.indices {
            guard case .list(let list) = values[index], list.count == 1 else { continue }
            values[index] = list[0]
            isChanged = true
        }
        return isChanged ? BuiltinArguments(values, signature: self.signature) : nil
    }

    /// An argument; null if it was left out.
    subscript(_ index: Int) -> FEELValue { index < self.values.count ? self.values[index] : .null }

    func number(_ index: Int) -> Decimal? {
        if case .number(let number) = self[index] { return number }
        return nil
    }

    /// The integer part of a number.
    func integer(_ index: Int) -> Int? { self.number(index)?.truncatedInt }

    func string(_ index: Int) -> String? {
        if case .string(let text) = self[index] { return text }
        return nil
    }

    /// A list; any other value but null counts as a list of itself.
    func list(_ index: Int) -> [FEELValue]? {
        switch self[index] {
        case .list(let elements): elements
        case .null: nil
        case let other: [other]
        }
    }

    func context(_ index: Int) -> FEELContext? {
        if case .context(let context) = self[index] { return context }
        return nil
    }

    func function(_ index: Int) -> FEELFunction? {
        if case .function(let function) = self[index] { return function }
        return nil
    }
}
