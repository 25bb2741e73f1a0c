import Basics
import FEEL

/// Variables, paths and filters.
extension Walk {
    mutating func variable(_ name: String, at place: Range<Int>) -> StaticType {
        // The entries of the filters that the name is in, if they may have further ones.
        var open: [NameScope] = []
        var listed: [String] = []
        for frame in self.frames.reversed() {
            switch frame {
            case .variable(name, let type): return open.isEmpty ? type : .any
            case .variable(let other, _): if listed.count < 200 { listed.append(other) }
            case .item(let element):
                if let type = element.entries?[name] { return open.isEmpty ? type : .any }
                // An element of which nothing is known may have an entry of that name too.
                let isOpaque = element.entries == nil && element.mayBe(.context)
                if name == "item" { return open.isEmpty && !isOpaque ? element : .any }
                guard element.mayBe(.context) else { continue }
                listed.append("item")
                let entries = element.entries ?? NameScope()
                if entries.others == nil { listed += entries.types.keys.prefix(200) } else { open.append(entries) }
            }
        }
        if open.isEmpty { self.names.append(name) }
        // A variable may have the name of one of the host's functions.
        if let type = self.scope[name] { return open.isEmpty && type.kinds != .function ? type : .any }
        guard !self.isFull else { return .any }
        if open.isEmpty, self.scope.others == nil {
            // A name of several words can only be the built-in function, as an argument.
            if !name.contains(" ") || BuiltinFunction.all[name] == nil { self.reportUnknown(name, listed, at: place) }
            return .any
        }
        if open.isEmpty, NameScope.isDuration(name) {
            let message = "\(excerpt(name)) is read as a variable, not as a duration."
            let meant = "duration(\"\(name)\")"
            let advice = "Write \(meant), or remove the '=' before a fixed value."
            self.add(FEELFinding(.unquotedText, range: place, message, advice: advice, suggestion: meant, name: name))
            return .any
        }
        var own = NameScope()
        own.declare(listed)
        // Elements may well spell an entry like a variable, but in another case.
        let outer = [self.scope, own].compactMap { $0.intended(by: name) }
            .filter { open.isEmpty || $0.lowercased() != name.lowercased() }
        if let meant = (open.compactMap { $0.intended(by: name) } + outer).first {
            self.reportSlip(name, for: meant, at: place)
            return .any
        }
        return open.isEmpty && BuiltinFunction.all[name] == nil ? StaticType(self.scope.others ?? .all) : .any
    }

    private mutating func reportUnknown(_ name: String, _ listed: [String], at place: Range<Int>) {
        let takesNothing = BuiltinFunction.all[name]?.signatures.contains { $0.requiredCount == 0 } == true
        let meant = takesNothing ? name + "()" : Self.nearest(to: name, among: listed + self.scope.types.keys)
        self.add(
            FEELFinding(
                .unknownName,
                range: place,
                "The name \(excerpt(name)) has no value here.",
                advice: meant.map { "Did you mean \(excerpt($0))?" } ?? "Put it in double quotes if it is a text.",
                suggestion: takesNothing ? meant : meant.map(Self.written),
                name: name
            )
        )
    }

    private mutating func reportSlip(_ name: String, for meant: String, at place: Range<Int>) {
        let message = "\(excerpt(name)) is not known here, but is close to a name that is."
        let advice = "Did you mean \(excerpt(meant))?"
        let suggestion = Self.written(meant)
        self.add(FEELFinding(.similarName, range: place, message, advice: advice, suggestion: suggestion, name: name))
    }

    static func nearest(to name: String, among names: [String]) -> String? {
        guard name.utf8.count <= 32, names.count <= 500 else { return nil }
        return NearestWord.all(to: name, among: names.filter { $0.utf8.count <= 32 }).min()
    }

    private static func written(_ name: String) -> String {
        name.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" } ? name : "`\(name)`"
    }

    // MARK: Paths and filters

    /// - Parameter places: of the base, and then of each step.
    mutating func postfix(_ base: Node, _ steps: [PostfixStep], at places: [Range<Int>]) -> StaticType {
        var type: StaticType
        if case .variable(let name) = base, self.scope[name] == nil, self.scope.others != nil, steps.count > 1,
            case .invoke = steps[1]
        {
            // A function of a plug-in, such as `acme.check(…)`.
            type = .any
        } else {
            type = self.type(of: base, at: places[0])
        }
        for (index, step) in steps.enumerated() {
            let owner = Operand(type: type, range: places[0].lowerBound..<places[index].upperBound)
            self.noteDifferences(of: step, on: owner)
            switch step {
            case .property("secrets") where index == 0 && self.text(places[0]) == "camunda":
                let message = "Only the inputs of connectors can read secrets, so this is null."
                let range = places[0].lowerBound..<places[1].upperBound
                self.add(FEELFinding(.misplacedSecret, range: range, message, advice: "Remove it.", name: "camunda"))
                type = .any
            case .property(let name): type = self.property(name, of: owner, at: places[index + 1])
            case .filter(let position) where position.isZero:
                let shown = excerpt(self.text(places[0].lowerBound..<places[index + 1].upperBound))
                let message = "\(shown) is always null, because positions count from 1."
                let advice = "The first element is [1]."
                self.add(FEELFinding(.indexZero, range: places[index + 1], message, advice: advice, suggestion: "[1]"))
                type = .any
            case .element: type = type.kinds == .list ? type.element : .any
            case .filter(let condition): type = self.filter(type, condition)
            case .invoke(let arguments):
                for value in arguments.values { _ = self.type(of: value) }
                type = .any
            }
        }
        return type
    }

    private mutating func filter(_ list: StaticType, _ condition: Node) -> StaticType {
        let element = list.kinds == .list ? list.element : list.kinds == .context ? list : .any
        self.frames.append(.item(element))
        defer { self.frames.removeLast() }
        let kinds = self.require([.boolean, .number], of: condition).kinds
        return kinds == .boolean ? .list(of: element) : kinds == .number ? element : .any
    }

    private mutating func property(_ name: String, of owner: Operand, at place: Range<Int>) -> StaticType {
        let kinds = owner.type.kinds
        if kinds == .list, owner.type.element.kinds.isDisjoint(with: .list) {
            let element = Operand(type: owner.type.element, range: owner.range)
            return .list(of: element.type.entries == nil ? .any : self.property(name, of: element, at: place))
        }
        if kinds == .list { return StaticType(.list) }
        guard !self.isFull else { return .any }
        if let entries = owner.type.entries { return self.entry(name, in: entries, of: owner, at: place) }
        guard !kinds.isEmpty, kinds.isDisjoint(with: [.context, .list, .range]) else { return .any }
        let found = Samples.property(name, of: kinds)
        guard found.isEmpty else { return StaticType(found) }
        let wanted = [StaticType.Kinds.date, .dateTime, .duration].first { !Samples.property(name, of: $0).isEmpty }
        let message = "\(self.describe(owner)), which has no entry \(excerpt(name))."
        self.mismatch(message, owner, wanted: wanted ?? .context)
        return .any
    }

    private mutating func entry(_ name: String, in entries: NameScope, of owner: Operand, at place: Range<Int>)
        -> StaticType
    {
        if let type = entries[name] { return type }
        guard entries.others == nil else {
            if let meant = entries.intended(by: name) { self.reportSlip(name, for: meant, at: place) }
            return .any
        }
        let known = entries.types.keys.sorted()
        let meant = Self.nearest(to: name, among: known)
        let choices = known.prefix(10).map { excerpt($0) }.joined(separator: ", ")
        self.add(
            FEELFinding(
                .unknownEntry,
                range: place,
                "\(excerpt(self.text(owner.range ?? place))) has no entry \(excerpt(name)), so this is null.",
                advice: meant.map { "Did you mean \(excerpt($0))?" } ?? "Use one of \(choices).",
                suggestion: meant.map(Self.written),
                name: name
            )
        )
        return .any
    }

    /// In `list[item.id = id]`, the element's own entry hides the variable.
    mutating func checkDiffer(_ left: Node, _ right: Node, in comparison: Node) {
        guard let one = Self.path(left), let other = Self.path(right),
            let filter = self.frames.lastIndex(where: { if case .item = $0 { true } else { false } }),
            case let path = one.trimmingPrefix(["item"]), path == other.trimmingPrefix(["item"]), let name = path.first
        else { return }
        for case .variable(let bound, _) in self.frames[filter...] where bound == name || bound == "item" { return }
        let range = self.range(of: comparison)
        let message =
            "\(excerpt(self.text(range))) compares each element with itself, because in a filter \(excerpt(name)) is "
            + "the element's own entry."
        let advice = "Give the outer value another name, as in {wanted: id, found: list[item.id = wanted]}.found."
        self.add(FEELFinding(.selfComparison, range: range, message, advice: advice, name: name))
    }

    /// `a.b.c`; nil for anything else.
    private static func path(_ node: Node) -> [String]? {
        guard case .located(let inner, _) = node else { return nil }
        if case .variable(let name) = inner { return [name] }
        guard case .postfix(.variable(let name), let steps) = inner else { return nil }
        var path = [name]
        for step in steps {
            guard case .property(let name) = step else { return nil }
            path.append(name)
        }
        return path
    }
}

extension Node {
    fileprivate var isZero: Bool {
        if case .constant(.number(let number)) = self.bare { number.isZero } else { false }
    }
}
