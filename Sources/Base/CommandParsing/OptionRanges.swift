/// An ``Option`` of any type.
private protocol RangedProperty: DeclaredProperty {
    var number: Int? { get }
}

extension Option: RangedProperty {
    fileprivate var number: Int? { self.wrappedValue as? Int }
}

extension ParsableArguments {
    /// Refuses the first of this type's own options whose value is not ``ArgumentHelp/within(_:)`` its range.
    ///
    /// - Parameter isChecked: gets an option's annotations.
    package func checkRanges(where isChecked: ([any Sendable]) -> Bool = { _ in true }) throws {
        for (label, property) in Mirror(reflecting: self).children {
            guard let option = property as? any RangedProperty, let range = option.declaration.help.range,
                let number = option.number, !range.contains(number), isChecked(option.declaration.help.annotations)
            else { continue }
            let name = option.declaration.name.names(for: String(label?.dropFirst() ?? "")).first ?? ""
            throw ValidationError("\(name) must be between \(range.lowerBound) and \(range.upperBound).")
        }
    }
}
