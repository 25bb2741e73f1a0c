/// A value that is known by its position.
///
/// It is required unless the property is optional or has a default. An array takes all remaining values.
@propertyWrapper
package struct Argument<Value>: DeclaredProperty {
    let declaration: Declaration
    private var cell: Cell<Value>

    package var wrappedValue: Value {
        get { cell.parsedValue }
        set { cell = Cell(newValue) }
    }

    package init(
        wrappedValue: Value,
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil
    ) where Value: ExpressibleByArgument {
        declaration = Declaration(.positional, [], .next, help, completion)
        cell = declaration.cell(wrappedValue, convert: declaration.describe(defaults: [wrappedValue]))
    }

    package init(help: ArgumentHelp? = nil, completion: CompletionKind? = nil) where Value: ExpressibleByArgument {
        declaration = Declaration(.positional, [], .next, help, completion)
        cell = declaration.cell(nil, convert: declaration.describe(defaults: []))
    }

    package init<Element: ExpressibleByArgument>(
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil
    ) where Value == Element? {
        declaration = Declaration(.positional, [], .next, help, completion)
        cell = declaration.optionalCell(convert: declaration.describe(defaults: []))
    }

    package init<Element: ExpressibleByArgument>(
        wrappedValue: [Element],
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil
    ) where Value == [Element] {
        declaration = Declaration(.positional, [], .next, help, completion)
        cell = declaration.listCell(wrappedValue, convert: declaration.describe(defaults: wrappedValue))
    }

    package init<Element: ExpressibleByArgument>(
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil
    ) where Value == [Element] {
        declaration = Declaration(.positional, [], .next, help, completion)
        cell = declaration.listCell(nil, convert: declaration.describe(defaults: []))
    }

    /// An optional property fits this too, but must not become required.
    @_disfavoredOverload
    package init(
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil,
        transform: @escaping (String) throws -> Value
    ) {
        declaration = Declaration(.positional, [], .next, help, completion)
        cell = declaration.cell(nil, convert: transform)
    }

    package init<Element>(
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil,
        transform: @escaping (String) throws -> Element
    ) where Value == Element? {
        declaration = Declaration(.positional, [], .next, help, completion)
        cell = declaration.optionalCell(convert: transform)
    }

    package init<Element>(
        wrappedValue: [Element],
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil,
        transform: @escaping (String) throws -> Element
    ) where Value == [Element] {
        declaration = Declaration(.positional, [], .next, help, completion)
        cell = declaration.listCell(wrappedValue, convert: transform)
    }

    package init<Element>(
        help: ArgumentHelp? = nil,
        completion: CompletionKind? = nil,
        transform: @escaping (String) throws -> Element
    ) where Value == [Element] {
        declaration = Declaration(.positional, [], .next, help, completion)
        cell = declaration.listCell(nil, convert: transform)
    }
}

extension Argument: @unchecked Sendable where Value: Sendable {}
