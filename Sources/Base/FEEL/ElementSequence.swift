/// The elements an iteration visits, made one by one.
struct ElementSequence: Sequence, IteratorProtocol {
    private enum Source {
        case elements(ArraySlice<FEELValue>)
        case numbers(next: Decimal, last: Decimal, step: Decimal)
        case days(next: Int64, last: Int64, step: Int64)
        case end
    }

    private var source: Source

    init(elements: [FEELValue]) {
        self.source = .elements(elements[...])
    }

    /// The closed range between whole numbers or dates; nil for anything else.
    init?(from first: FEELValue, through last: FEELValue, isDescendingAllowed: Bool) {
        switch (first, last) {
        case (.number(let first), .number(let last)):
            guard first <= last || isDescendingAllowed else { return nil }
            self.source = .numbers(next: first, last: last, step: first <= last ? .one : Decimal(-1))
        case (.date(let first), .date(let last)):
            let (start, end) = (first.daysSinceEpoch, last.daysSinceEpoch)
            guard start <= end || isDescendingAllowed else { return nil }
            self.source = .days(next: start, last: end, step: start <= end ? 1 : -1)
        default: return nil
        }
    }

    /// The elements of a range value, which must be closed and ascending.
    init?(_ range: FEELRange) {
        guard range.comparison == nil,
            var sequence = ElementSequence(from: range.start, through: range.end, isDescendingAllowed: false)
        else { return nil }
        if !range.isStartIncluded { _ = sequence.next() }
        if !range.isEndIncluded { sequence.dropEnd(range.end) }
        self = sequence
    }

    private mutating func dropEnd(_ end: FEELValue) {
        switch self.source {
        case .numbers(let next, let last, let step):
            guard next.exponent >= 0, last.isInteger else { return }
            self.source = last.subtracting(.one).map { .numbers(next: next, last: $0, step: step) } ?? .end
        case .days(let next, let last, let step): self.source = .days(next: next, last: last - 1, step: step)
        case .elements, .end: return
        }
    }

    mutating func next() -> FEELValue? {
        switch self.source {
        case .elements(var rest):
            self.source = .end
            let element = rest.popFirst()
            self.source = .elements(rest)
            return element
        case .numbers(let next, let last, let step):
            guard step.isNegative ? next >= last : next <= last else { return nil }
            let following = next.adding(step)
            // Beyond 34 digits adding one changes nothing: the iteration would never end.
            self.source =
                following == next ? .end : following.map { .numbers(next: $0, last: last, step: step) } ?? .end
            return .number(next)
        case .days(let next, let last, let step):
            guard step < 0 ? next >= last : next <= last else { return nil }
            self.source = .days(next: next + step, last: last, step: step)
            return FEELDate(daysSinceEpoch: next).map(FEELValue.date)
        case .end: return nil
        }
    }
}
