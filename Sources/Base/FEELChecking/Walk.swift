import FEEL

/// One pass over an expression, which infers the type of each part and notes what cannot be right. A part that has a
/// finding counts as any value, so that one mistake is reported once.
struct Walk {
    /// A part of the expression.
    struct Operand {
        var type: StaticType
        /// Nil for the value that a cell tests.
        var range: Range<Int>?
    }

    /// Names that the expression binds itself.
    enum Frame {
        case variable(String, StaticType)
        /// The element in a filter: `item`, and its entries.
        case item(StaticType)
    }

    static let findingLimit = 10
    /// Keeps the recursion within a thread's stack. Deeper parts are not checked.
    private static let depthLimit = 64

    let bytes: [UInt8]
    let scope: NameScope
    var frames: [Frame] = []
    var names: [String] = []
    /// The names and paths that `instance of` has asked about. The author then provides for several types.
    var tested: Set<String> = []
    private(set) var findings: [FEELFinding] = []
    /// From Camunda 8; nil unless they are wanted.
    var differences: [FEELFinding]?
    private var depth = 0

    init(_ source: String, scope: NameScope, findsDifferences: Bool) {
        self.differences = findsDifferences ? [] : nil
        self.bytes = Array(source.utf8)
        self.scope = scope
    }

    var isFull: Bool { self.findings.count >= Self.findingLimit }

    func report(_ type: StaticType) -> FEELChecker.Report {
        var seen: Set<String> = []
        return FEELChecker.Report(
            findings: (self.findings + (self.differences ?? [])).sorted { $0.range.lowerBound < $1.range.lowerBound },
            type: type,
            names: self.names.filter { seen.insert($0).inserted }
        )
    }

    mutating func add(_ finding: FEELFinding) {
        let isRepeated = self.findings.contains { $0.message == finding.message }
        if !self.isFull, !isRepeated { self.findings.append(finding) }
    }

    func text(_ range: Range<Int>) -> String { String(decoding: self.bytes[range], as: UTF8.self) }

    /// From the first operand of a node to its last.
    func range(of node: Node) -> Range<Int> {
        func span(_ first: Node?, _ last: Node?) -> Range<Int> {
            guard let first, let last else { return self.bytes.indices }
            let start = self.range(of: first).lowerBound
            return start..<max(start, self.range(of: last).upperBound)
        }
        switch node {
        case .located(_, let places): return places[0].lowerBound..<places[places.count - 1].upperBound
        case .negation(let inner), .unaryRange(_, let inner), .instanceOf(let inner, _): return self.range(of: inner)
        case .arithmetic(_, let first, let last), .comparison(_, let first, let last), .between(let first, _, let last):
            return span(first, last)
        case .arithmeticChain(let first, let steps): return span(first, steps.last?.operand)
        case .conjunction(let nodes), .disjunction(let nodes): return span(nodes.first, nodes.last)
        case .membership(let first, let tests): return span(first, tests.last?.node)
        default: return self.bytes.indices
        }
    }

    mutating func operand(_ node: Node) -> Operand {
        let type = self.type(of: node)
        let range = self.range(of: node)
        return Operand(type: !self.tested.isEmpty && self.tested.contains(self.text(range)) ? .any : type, range: range)
    }

    /// - Parameter place: where an operand stands.
    mutating func type(of node: Node, at place: Range<Int> = 0..<0) -> StaticType {
        guard self.depth < Self.depthLimit else { return .any }
        self.depth += 1
        defer { self.depth -= 1 }
        switch node {
        case .located(.postfix(let base, let steps), let places) where places.count == steps.count + 1:
            return self.postfix(base, steps, at: places)
        case .located(let inner, let places): return self.type(of: inner, at: places[0])
        case .constant(let value), .zonedLiteral(let value): return self.literal(value, at: place)
        case .variable(let name): return self.variable(name, at: place)
        case .call(let name, let builtin, let arguments): return self.call(name, builtin, arguments, at: place)
        case .list, .context, .conditional, .iteration, .quantified, .function: return self.structure(node)
        default: return self.operation(node)
        }
    }

    private mutating func structure(_ node: Node) -> StaticType {
        let outerCount = self.frames.count
        defer { self.frames.removeLast(self.frames.count - outerCount) }
        switch node {
        case .list(let elements):
            return .list(of: elements.reduce(StaticType([])) { $0.union(self.type(of: $1)) })
        case .context(let entries): return self.context(entries)
        case .conditional(let branches, let otherwise):
            var type = StaticType([])
            for branch in branches {
                self.require(.boolean, of: branch.condition)
                type = type.union(self.type(of: branch.value))
            }
            return type.union(self.type(of: otherwise))
        case .iteration(let iteration):
            self.bind(iteration.iterators)
            self.frames.append(.variable("partial", StaticType(.list)))
            return .list(of: self.type(of: iteration.body))
        case .quantified(_, let iterators, let condition):
            self.bind(iterators)
            self.require(.boolean, of: condition)
            return StaticType(.boolean)
        case .function(let parameters, let body):
            self.frames += parameters.map { Frame.variable($0.name, .any) }
            _ = self.type(of: body)
            return .function(parameters.map(\.name))
        default: return .any
        }
    }

    private mutating func context(_ entries: [ContextEntry]) -> StaticType {
        var own = NameScope(others: nil)
        for entry in entries {
            // A function may call itself by its key.
            if case .function(let parameters, _) = entry.value.bare {
                self.frames.append(.variable(entry.key, .function(parameters.map(\.name))))
            }
            let type = self.type(of: entry.value)
            if own.types.updateValue(type, forKey: entry.key) != nil { self.noteRepeated(entry) }
            self.frames.append(.variable(entry.key, type))
        }
        return .context(own)
    }

    private mutating func bind(_ iterators: [IteratorNode]) {
        for iterator in iterators {
            let source = self.type(of: iterator.source)
            if let last = iterator.last {
                _ = self.type(of: last)
            } else {
                self.noteSingle(Operand(type: source, range: self.range(of: iterator.source)))
            }
            self.frames.append(.variable(iterator.name, source.kinds == .list ? source.element : .any))
        }
    }

    // MARK: Literals

    private mutating func literal(_ value: FEELValue, at place: Range<Int>) -> StaticType {
        if case .number = value { self.checkCommas(after: place, isBound: false) }
        if case .string = value { self.noteEscapes(at: place) }
        if value == .null, self.bytes[place].first == UInt8(ascii: "@") {
            let message = "\(excerpt(self.text(place))) is no date, time or duration, so it is null."
            let advice = #"Write it like @"2027-01-31", @"12:00:00" or @"PT30M"."#
            self.add(FEELFinding(.invalidLiteral, range: place, message, advice: advice))
        }
        return StaticType(.init(of: value))
    }

    /// `100,200` may well be two values. It is taken for one if a group starts with a zero, or after a comparison.
    mutating func checkCommas(after number: Range<Int>, isBound: Bool) {
        func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }
        let comma = UInt8(ascii: ",")
        let before = self.bytes[..<number.lowerBound].suffix(2)
        guard self.bytes[number].allSatisfy(isDigit), self.bytes[number.upperBound...].first == comma,
            !(before.last == comma && before.first.map(isDigit) == true)
        else { return }
        let run = self.bytes[number.lowerBound...].prefix { isDigit($0) || $0 == comma }
        let groups = run.split(separator: comma)
        guard groups.count > 1, let last = groups.last else { return }
        let isGrouped = groups[0].count <= 3 && groups[0].first != 0x30 && groups[1...].allSatisfy { $0.count == 3 }
        guard isGrouped ? isBound || groups[1...].contains(where: { $0.first == 0x30 }) : isBound && groups.count == 2
        else {
            return
        }
        let range = number.lowerBound..<last.endIndex
        let meant = self.text(range).replacing(",", with: isGrouped ? "" : ".")
        let message = "\(excerpt(self.text(range))) is not one number: a comma separates values."
        let advice = "Write \(meant), or put a space after the comma."
        self.add(FEELFinding(.commaInNumber, range: range, message, advice: advice, suggestion: meant))
    }
}

extension Node {
    /// Without its place, parentheses and sign.
    var bare: Node {
        switch self {
        case .located(let inner, _), .negation(let inner): inner.bare
        default: self
        }
    }
}
