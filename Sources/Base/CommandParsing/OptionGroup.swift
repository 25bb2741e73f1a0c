/// Includes the arguments, options and flags of another type. With a title, they get a section of their own in help.
@propertyWrapper
package struct OptionGroup<Value: ParsableArguments>: GroupProperty {
    private let title: String?
    private var cell = Cell(Value())

    package var wrappedValue: Value {
        get { cell.parsedValue }
        set { cell = Cell(newValue) }
    }

    package init(title: String? = nil) { self.title = title }

    var sections: [(title: String?, members: any ParsableArguments)] { [(title, wrappedValue)] }

    func validate() throws { try cell.value?.validateWithGroups() }
}

extension OptionGroup: @unchecked Sendable where Value: Sendable {}

/// An ``OptionGroup`` of any type, or ``OptionSections``.
protocol GroupProperty {
    var sections: [(title: String?, members: any ParsableArguments)] { get }

    func validate() throws
}

extension ParsableArguments {
    mutating func validateWithGroups() throws {
        for property in Mirror(reflecting: self).children { try (property.value as? any GroupProperty)?.validate() }
        if !(self is any LayeredArguments) { try checkRanges() }
        try validate()
    }
}
