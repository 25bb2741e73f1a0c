/// Runs a compiled regular expression by backtracking on a stack of its own, within a number of steps.
struct RegularExpressionMatcher {
    /// How far the evaluation may be rolled back.
    private enum Choice {
        case alternative(instruction: Int, position: Int)
        case group(Int, lower: Int, upper: Int)
        case mark(Int, previous: Int)
    }

    private let expression: RegularExpression
    private let scalars: [Unicode.Scalar]
    private let stepLimit: Int
    /// The steps taken so far; above the limit once the search was given up.
    private(set) var stepCount = 0
    private var previousEnd = 0
    /// At 2n where group n starts, at 2n + 1 where it ends.
    private var slots: [Int]
    private var marks: [Int]
    private var choices: [Choice] = []

    init(_ expression: RegularExpression, _ scalars: [Unicode.Scalar], stepLimit: Int) {
        self.expression = expression
        self.scalars = scalars
        self.stepLimit = stepLimit
        self.slots = Array(repeating: -1, count: 2 * expression.groupCount)
        self.marks = Array(repeating: -1, count: expression.markCount)
    }

    /// The first match after the previous one; nil if there is none or the steps are used up.
    mutating func firstMatch(after previous: Range<Int>?) -> RegularExpression.Match? {
        self.previousEnd = previous?.upperBound ?? 0
        let start = previous?.isEmpty == true ? self.previousEnd + 1 : self.previousEnd
        guard start <= self.scalars.count else { return nil }
        for position in start...self.scalars.count {
            if let end = self.run(from: position) {
                (self.slots[0], self.slots[1]) = (position, end)
                let groups = (0..<self.expression.groupCount).map(self.range)
                return RegularExpression.Match(groups: groups, range: position..<end)
            }
            if self.stepCount > self.stepLimit { return nil }
        }
        return nil
    }

    private func range(of group: Int) -> Range<Int>? {
        let (lower, upper) = (self.slots[2 * group], self.slots[2 * group + 1])
        return lower < 0 || upper < lower ? nil : lower..<upper
    }

    /// Where a match that starts at a position ends. A failure undoes all that was stored.
    private mutating func run(from start: Int) -> Int? {
        var instruction = 0
        var position = start
        while true {
            self.stepCount += 1
            if self.stepCount > self.stepLimit { return nil }
            var holds = true
            var next = instruction + 1
            switch self.expression.program[instruction] {
            case .match: return position
            case .fail: holds = false
            case .scalar(let expected):
                holds = position < self.scalars.count && self.scalars[position] == expected
                position += 1
            case .set(let set):
                holds = position < self.scalars.count && set.contains(self.scalars[position])
                position += 1
            case .anchor(let anchor): holds = anchor(self.scalars, position)
            case .previousEnd: holds = position == self.previousEnd
            case .backReference(let group, let rule): holds = self.consumeReference(group, rule, at: &position)
            case .jump(let target): next = target
            case .split(let first, let second):
                self.choices.append(.alternative(instruction: second, position: position))
                next = first
            case .mark(let mark): self.store(position, inMark: mark)
            case .capture(let group, let mark):
                self.choices.append(.group(group, lower: self.slots[2 * group], upper: self.slots[2 * group + 1]))
                (self.slots[2 * group], self.slots[2 * group + 1]) = (self.marks[mark], position)
            case .progress(let mark):
                guard self.marks[mark] == position else { break }
                // Java keeps the empty turn; XPath takes it back.
                holds = self.expression.syntax == .java
                next += 1
            case .barrier(let mark): self.store(self.choices.count, inMark: mark)
            case .cut(let mark): self.cut(from: self.marks[mark])
            case .rewind(let mark): position = self.marks[mark]
            case .retreat(let mark, let limit):
                position -= 1
                holds = position >= 0 && self.marks[mark] - position <= limit
            case .arrive(let mark): holds = position == self.marks[mark]
            }
            instruction = next
            if !holds, !self.backtrack(&instruction, &position) { return nil }
        }
    }

    private mutating func store(_ value: Int, inMark mark: Int) {
        self.choices.append(.mark(mark, previous: self.marks[mark]))
        self.marks[mark] = value
    }

    /// Drops alternatives, but keeps what is needed to take stored positions back.
    private mutating func cut(from start: Int) {
        self.stepCount += (self.choices.count - start) / 8
        var end = start
        for index in start..<self.choices.count {
            if case .alternative = self.choices[index] { continue }
            self.choices[end] = self.choices[index]
            end += 1
        }
        self.choices.removeLast(self.choices.count - end)
    }

    /// Goes back to the last alternative; false if there is none.
    private mutating func backtrack(_ instruction: inout Int, _ position: inout Int) -> Bool {
        while let choice = self.choices.popLast() {
            switch choice {
            case .group(let group, let lower, let upper):
                (self.slots[2 * group], self.slots[2 * group + 1]) = (lower, upper)
            case .mark(let mark, let previous): self.marks[mark] = previous
            case .alternative(let target, let start):
                instruction = target
                position = start
                return true
            }
        }
        return false
    }

    /// Passes over what a group matched, if the same stands at a position. A group that took no part fails in Java,
    /// and is empty in XPath.
    private mutating func consumeReference(_ group: Int, _ rule: CaseRule, at position: inout Int) -> Bool {
        guard let range = self.range(of: group) else { return self.expression.syntax == .xpath }
        guard range.count <= self.scalars.count - position else { return false }
        self.stepCount += range.count
        defer { position += range.count }
        return zip(self.scalars[range], self.scalars[position...]).allSatisfy(rule.areEqual)
    }
}
