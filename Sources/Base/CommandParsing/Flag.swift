/// A name without a value: `--name`.
@propertyWrapper
package struct Flag<Value>: DeclaredProperty {
    package enum Inversion {
        /// `--no-name` means false.
        case prefixedNo
    }

    let declaration: Declaration
    private var cell: Cell<Value>

    package var wrappedValue: Value {
        get { cell.parsedValue }
        set { cell = Cell(newValue) }
    }

    package init(wrappedValue: Value, name: NameSpecification = .long, help: ArgumentHelp? = nil) where Value == Bool {
        declaration = Declaration(.flag, name, .next, help)
        cell = declaration.cell(wrappedValue) { Bool($0) }
    }

    /// A flag that is nil unless one of its two names is given. The last one wins.
    package init(name: NameSpecification = .long, inversion: Inversion, help: ArgumentHelp? = nil)
    where Value == Bool? {
        declaration = Declaration(.flag, name, .next, help)
        declaration.isInvertible = true
        cell = declaration.optionalCell { Bool($0) }
    }
}

extension Flag: @unchecked Sendable where Value: Sendable {}
