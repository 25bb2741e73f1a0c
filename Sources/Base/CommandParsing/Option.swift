/// A named value: `--name value` or `--name=value`.
///
/// It is required unless the property is optional or has a default. An array collects every use; otherwise the last
/// one wins. A `transform` reads a type that is not ``ExpressibleByArgument``, and help then shows no default.
@propertyWrapper
package struct Option<Value>: DeclaredProperty {
    let declaration: Declaration
    private var cell: Cell<Value>

    package var wrappedValue: Value {
        get { cell.parsedValue }
        set { cell = Cell(newValue) }
    }

    package init(
        wrappedValue: Value,
        name: NameSpecification = .long,
        parsing: ValueParsing = .next,
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil
    ) where Value: ExpressibleByArgument {
        declaration = Declaration(.option, name, parsing, help, completion)
        cell = declaration.cell(wrappedValue, convert: declaration.describe(defaults: [wrappedValue]))
    }

    package init(
        name: NameSpecification = .long,
        parsing: ValueParsing = .next,
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil
    ) where Value: ExpressibleByArgument {
        declaration = Declaration(.option, name, parsing, help, completion)
        cell = declaration.cell(nil, convert: declaration.describe(defaults: []))
    }

    package init<Element: ExpressibleByArgument>(
        name: NameSpecification = .long,
        parsing: ValueParsing = .next,
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil
    ) where Value == Element? {
        declaration = Declaration(.option, name, parsing, help, completion)
        cell = declaration.optionalCell(convert: declaration.describe(defaults: []))
    }

    package init<Element: ExpressibleByArgument>(
        wrappedValue: [Element],
        name: NameSpecification = .long,
        parsing: ValueParsing = .next,
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil
    ) where Value == [Element] {
        declaration = Declaration(.option, name, parsing, help, completion)
        cell = declaration.listCell(wrappedValue, convert: declaration.describe(defaults: wrappedValue))
    }

    package init<Element: ExpressibleByArgument>(
        name: NameSpecification = .long,
        parsing: ValueParsing = .next,
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil
    ) where Value == [Element] {
        declaration = Declaration(.option, name, parsing, help, completion)
        cell = declaration.listCell(nil, convert: declaration.describe(defaults: []))
    }

    package init(
        wrappedValue: Value,
        name: NameSpecification = .long,
        parsing: ValueParsing = .next,
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil,
        transform: @escaping (String) throws -> Value
    ) {
        declaration = Declaration(.option, name, parsing, help, completion)
        cell = declaration.cell(wrappedValue, convert: transform)
    }

    /// An optional property fits this too, but must not become required.
    @_disfavoredOverload
    package init(
        name: NameSpecification = .long,
        parsing: ValueParsing = .next,
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil,
        transform: @escaping (String) throws -> Value
    ) {
        declaration = Declaration(.option, name, parsing, help, completion)
        cell = declaration.cell(nil, convert: transform)
    }

    package init<Element>(
        name: NameSpecification = .long,
        parsing: ValueParsing = .next,
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil,
        transform: @escaping (String) throws -> Element
    ) where Value == Element? {
        declaration = Declaration(.option, name, parsing, help, completion)
        cell = declaration.optionalCell(convert: transform)
    }

    package init<Element>(
        wrappedValue: [Element],
        name: NameSpecification = .long,
        parsing: ValueParsing = .next,
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil,
        transform: @escaping (String) throws -> Element
    ) where Value == [Element] {
        declaration = Declaration(.option, name, parsing, help, completion)
        cell = declaration.listCell(wrappedValue, convert: transform)
    }
}

extension Option: @unchecked Sendable where Value: Sendable {}
