/// Groups of all kinds, and references to them.
extension RegularExpressionCompiler {
    /// What follows `(`, up to its `)`.
    mutating func group() -> Bool {
        self.skipIgnored()
        guard self.skip("?") else { return self.capturingGroup(named: nil) }
        if self.skip(":") { return self.groupBody() }
        guard self.syntax == .java else { return false }
        if self.skip(">") { return self.atomic(from: self.program.count) { $0.groupBody() } }
        let isBehind = self.skip("<")
        if self.next == "=" || self.next == "!" { return self.lookAround(isBehind: isBehind) }
        if isBehind { return self.groupName().map { self.capturingGroup(named: $0) } ?? false }
        let outer = self.flags
        defer { self.flags = outer }
        return self.inlineFlags() && self.skip(":") && self.groupBody()
    }

    /// Takes `(?i)` and the like, which hold to the end of the group around them. False if something else follows.
    mutating func skipFlagGroup() -> Bool {
        let (start, outer) = (self.position, self.flags)
        if self.syntax == .java, self.skip("("), self.skip("?"), self.inlineFlags(), self.skip(")") { return true }
        (self.position, self.flags) = (start, outer)
        return false
    }

    private mutating func inlineFlags() -> Bool {
        var isOn = true
        while let letter = self.next, letter != ")", letter != ":" {
            self.position += 1
            if letter == "-", isOn {
                isOn = false
            } else if !self.flags.set(letter, to: isOn) {
                return false
            }
        }
        return true
    }

    private mutating func groupBody() -> Bool {
        let outer = self.flags
        defer { self.flags = outer }
        return self.alternatives() && self.skip(")")
    }

    /// What follows `<`, up to its `>`.
    private mutating func groupName() -> String? {
        guard let name = self.text(until: ">"), name.unicodeScalars.first?.isASCIILetter == true,
            name.unicodeScalars.allSatisfy({ $0.isASCIILetter || $0.digit != nil })
        else { return nil }
        return name
    }

    private mutating func capturingGroup(named name: String?) -> Bool {
        let (group, mark) = (self.groupCount, self.newMark())
        guard group < 100 else { return false }
        self.groupCount += 1
        if let name, self.groupNames.updateValue(group, forKey: name) != nil { return false }
        self.program.append(.mark(mark))
        guard self.groupBody() else { return false }
        self.program.append(.capture(group: group, mark: mark))
        self.closedGroups.insert(group)
        return true
    }

    /// Makes what is compiled from a place on keep its first match.
    mutating func atomic(from start: Int, _ compile: (inout RegularExpressionCompiler) -> Bool) -> Bool {
        let barrier = self.newMark()
        guard compile(&self), self.insert(.barrier(barrier), at: start) else { return false }
        self.program.append(.cut(barrier))
        return true
    }

    /// What follows `(?` or `(?<`: `=` or `!`, and the group.
    private mutating func lookAround(isBehind: Bool) -> Bool {
        let isNegated = self.next == "!"
        self.position += 1
        let (mark, barrier) = (self.newMark(), self.newMark())
        self.program += [.mark(mark), .barrier(barrier)]
        let escape = self.program.count
        if isNegated { self.program.append(.fail) }
        // Looking behind tries the group at one earlier position after the other.
        let search = self.program.count
        if isBehind { self.program += [.split(search + 3, search + 1), .fail, .jump(search)] }
        guard self.groupBody() else { return false }
        if isBehind {
            self.program[search + 1] = .retreat(mark, limit: self.lengthBound(from: search + 3))
            self.program.append(.arrive(mark))
        }
        self.program += [.cut(barrier), isNegated ? .fail : .rewind(mark)]
        if isNegated { self.program[escape] = .split(escape + 1, self.program.count) }
        return true
    }

    /// No match of the instructions from a place on is longer than this.
    private func lengthBound(from start: Int) -> Int {
        var length = 0
        for instruction in self.program[start...] {
            switch instruction {
            case .scalar, .set: length += 1
            case .progress, .backReference: return .max
            default: continue
            }
        }
        return length
    }

    /// What follows the first digit after a backslash. Java lets a group be named before its end.
    mutating func backReference(_ first: Int) -> Bool {
        var group = first
        while let digit = self.next?.digit, self.canRefer(to: group * 10 + digit) {
            group = group * 10 + digit
            self.position += 1
        }
        guard self.syntax == .java || self.canRefer(to: group) else { return false }
        self.highestReference = max(self.highestReference, group)
        self.program.append(.backReference(group, self.flags.caseRule))
        return true
    }

    private func canRefer(to group: Int) -> Bool {
        self.syntax == .java ? group < self.groupCount : self.closedGroups.contains(group)
    }

    /// What follows `\k`.
    mutating func namedReference() -> Bool {
        guard self.skip("<"), let name = self.groupName(), let group = self.groupNames[name] else { return false }
        self.program.append(.backReference(group, self.flags.caseRule))
        return true
    }
}
