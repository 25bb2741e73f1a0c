import FEEL

/// The way to a part of a value: names in lower case, of which `*` is any. It passes through lists, except that `#2`
/// chooses one item.
typealias ValuePath = [String]

extension ValuePath {
    var withoutItems: ValuePath { filter { $0.itemNumber == nil } }

    /// What is left after a path that leads to it; nil if that leads elsewhere or further.
    func rest(after head: ValuePath) -> ValuePath? {
        guard head.count <= count, zip(self, head).allSatisfy({ $0 == $1 || $0 == "*" || $1 == "*" }) else {
            return nil
        }
        return Array(dropFirst(head.count))
    }
}

extension String {
    var itemNumber: Int? { utf8.first == UInt8(ascii: "#") ? Int(dropFirst()) : nil }
}

/// A part of a variable that reaches a part of an expression's result. What only decides or is counted does not.
struct ValueFlow: Hashable {
    /// Empty for a text in the expression itself.
    var from: ValuePath
    var to: ValuePath = []
    /// Whether it arrives as it is, and is not only an ingredient.
    var isCopy = true

    static func all(in source: String) -> [ValueFlow] {
        (try? FEELSyntax.expression(source, limits: .default, names: nil)).map { FlowWalk().flows($0) } ?? []
    }

    /// The name of a secret is no secret.
    static func all(inText text: String) -> [ValueFlow] {
        text.firstRange(of: "{{secrets.") == nil ? [ValueFlow(from: [])] : []
    }
}

private struct FlowWalk {
    /// Beyond this, only whole variables are followed.
    private static let limit = 2_000
    private static let silentFunctions: Set = [
        "contains", "count", "ends with", "index of", "is blank", "is defined", "is empty", "list contains", "matches",
        "not", "starts with", "string length",
    ]
    /// The functions whose result has the items or entries of their first argument, or of all.
    private static let keepersOfFirst: Set = ["assert", "remove", "reverse", "sort", "sublist"]
    private static let keepersOfAll: Set = [
        "append", "concatenate", "context merge", "distinct values", "flatten", "get or else", "insert before", "union",
    ]

    private var bound: [String: [ValueFlow]] = [:]

    func flows(_ node: Node) -> [ValueFlow] {
        var seen: Set<ValueFlow> = []
        let found = everyFlow(node).filter { seen.insert($0).inserted }
        guard found.count > Self.limit else { return found }
        return Set(found.compactMap(\.from.first)).sorted().map { ValueFlow(from: [$0], isCopy: false) }
    }

    private func everyFlow(_ node: Node) -> [ValueFlow] {
        switch node {
        case .located(let inner, _): return everyFlow(inner)
        case .constant(let value): return Self.flows(ofConstant: value)
        case .variable(let name): return bound[name] ?? [ValueFlow(from: [name.lowercased()])]
        case .list(let items): return items.enumerated().flatMap { Self.put(flows($1), under: "#\($0)") }
        case .context(let entries):
            var (inner, found) = (self, [ValueFlow]())
            for entry in entries {
                let own = inner.flows(entry.value)
                inner.bound[entry.key] = own
                found += Self.put(own, under: entry.key.lowercased())
            }
            return found
        case .negation(let operand), .unaryRange(_, let operand): return mixed([operand])
        case .arithmetic(_, let left, let right), .range(let left, let right, _, _): return mixed([left, right])
        case .arithmeticChain(let first, let steps): return mixed([first] + steps.map(\.operand))
        case .conditional(let branches, let otherwise): return (branches.map(\.value) + [otherwise]).flatMap(flows)
        case .iteration(let loop):
            var inner = self
            for iterator in loop.iterators { inner.bound[iterator.name] = inner.items([iterator.source]) }
            return inner.items([loop.body])
        case .postfix(let base, let steps): return steps.reduce(items([base]), following)
        case .call(let name, _, let arguments): return call(name, arguments)
        case .function(let parameters, let body):
            var inner = self
            for parameter in parameters { inner.bound[parameter.name] = [] }
            return inner.mixed([body])
        case .zonedLiteral, .comparison, .conjunction, .disjunction, .between, .membership, .instanceOf, .quantified:
            return []
        }
    }

    private static func flows(ofConstant value: FEELValue) -> [ValueFlow] {
        switch value {
        case .string(let text): ValueFlow.all(inText: text)
        case .number: [ValueFlow(from: [])]
        case .context(let context):
            context.entries.flatMap { put(flows(ofConstant: $0.value), under: $0.key.lowercased()) }
        default: []
        }
    }

    private static func put(_ flows: [ValueFlow], under name: String) -> [ValueFlow] {
        flows.map { ValueFlow(from: $0.from, to: [name] + $0.to, isCopy: $0.isCopy) }
    }

    /// For lists whose items may change places.
    private func items(_ nodes: [Node]) -> [ValueFlow] {
        nodes.flatMap(flows).map { ValueFlow(from: $0.from, to: $0.to.withoutItems, isCopy: $0.isCopy) }
    }

    private func mixed(_ nodes: [Node]) -> [ValueFlow] { Self.mixed(nodes.flatMap(flows)) }

    private static func mixed(_ flows: [ValueFlow]) -> [ValueFlow] {
        flows.filter { !$0.from.isEmpty }.map { ValueFlow(from: $0.from, isCopy: false) }
    }

    private func following(_ flows: [ValueFlow], _ step: PostfixStep) -> [ValueFlow] {
        switch step {
        case .filter, .element: return flows
        case .invoke(let arguments): return Self.mixed(flows) + mixed(arguments.values)
        case .property(let written):
            let name = written.lowercased()
            return flows.compactMap { flow in
                var flow = flow
                if let first = flow.to.first {
                    guard first == name || first == "*" else { return nil }
                    flow.to.removeFirst()
                } else if flow.isCopy, !flow.from.isEmpty {
                    flow.from.append(name)
                }
                return flow
            }
        }
    }

    private func call(_ name: String, _ arguments: CallArguments) -> [ValueFlow] {
        let values = arguments.values
        if let own = bound[name] { return Self.mixed(own) + mixed(values) }
        if Self.silentFunctions.contains(name) { return [] }
        if Self.keepersOfAll.contains(name) { return items(values) }
        guard arguments.names.isEmpty, let first = values.first else { return mixed(values) }
        if Self.keepersOfFirst.contains(name) { return items([first]) }
        guard values.count > 1, let key = Self.text(values[1]) else { return mixed(values) }
        switch name {
        case "get value": return following(items([first]), .property(key))
        case "context put": return items([first]) + Self.put(items(Array(values[2...])), under: key.lowercased())
        default: return mixed(values)
        }
    }

    private static func text(_ node: Node) -> String? {
        if case .located(let inner, _) = node { return text(inner) }
        guard case .constant(.string(let text)) = node else { return nil }
        return text
    }
}
