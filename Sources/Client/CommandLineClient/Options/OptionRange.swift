package import CommandParsing

extension ParsableArguments {
    /// Refuses an option's value that is out of range.
    package static func require<Value>(_ option: String, _ value: Value, in range: ClosedRange<Value>) throws {
        if range.contains(value) { return }
        throw ValidationError("\(option) must be between \(range.lowerBound) and \(range.upperBound).")
    }
}
