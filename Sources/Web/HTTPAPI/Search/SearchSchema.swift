package import StateMachine
import Synchronization

/// The documented search schema of one view: its filter properties, sort fields and item properties.
package struct SearchSchema: Sendable {
    /// What a filter's property means.
    package enum Rule: Sendable {
        /// A field of the view, by its type.
        case field(Int)
        /// A text field that holds one of the documented words.
        case words(Int, [String])
        /// A documented property that no row has here: it is null everywhere.
        case absent(ViewFieldType)
        /// A documented property with the same word in every row.
        case constant(String, words: [String])
        /// A field of another view's rows of the same process instance. The conditions of one filter on the same view
        /// must hold for the same row.
        case related(View, Int)
        /// `[{name, value}]`: the process instance has all these variables, which are rows of the view.
        case variables(View)
        /// The same, in the scope of a user task.
        case localVariables(View)
        /// The process instance carries all these tags.
        case tags
        /// The JSON array in this field has the text as an element.
        case listMember(Int)
        /// The route evaluates it.
        case ofRoute
        /// Documented, but not supported.
        case unsupported
    }

    /// Where an item's property comes from.
    enum Source: Sendable {
        case field(Int, ViewFieldType)
        /// The field, or another one where it is null.
        case fieldOr(Int, Int)
        case text(String)
        case null
    }

    let view: View
    let filters: [(name: String, rule: Rule)]
    /// Field nil: documented, but null in every row, so it orders nothing.
    let sorts: [(name: String, field: Int?)]
    let items: [(name: String, source: Source)]

    private static let schemas = Mutex<[View: SearchSchema]>([:])

    package static func of(_ view: View) -> SearchSchema {
        self.schemas.withLock { schemas in
            if let known = schemas[view] { return known }
            let schema = SearchSchema(view)
            schemas[view] = schema
            return schema
        }
    }

    package init(view: View, filters: [(name: String, rule: Rule)], sorts: [(name: String, field: Int?)]) {
        self.view = view
        self.filters = filters
        self.sorts = sorts
        self.items = []
    }

    /// - Parameter names: the only properties that a filter may have; nil for all of the view.
    package init(_ view: View, filters names: [String]? = nil) {
        self.view = view
        var filters: [(name: String, rule: Rule)] = []
        for (position, field) in view.fields.enumerated() where field.uses.contains(.filter) {
            filters.append((field.name, field.documentedWords.map { .words(position, $0) } ?? .field(position)))
        }
        filters += view.filters.map { ($0.name, Rule($0.rule, view)) }
        self.filters = filters.filter { names?.contains($0.name) ?? true }
        let sortable = view.fields.enumerated().filter { $0.element.uses.contains(.sort) }
        self.sorts = sortable.map { ($0.element.name, $0.offset) } + view.sorts.map { ($0, nil) }
        let shown = view.fields.enumerated().filter { !$0.element.uses.isDisjoint(with: [.item, .itemIfSet]) }
        self.items =
            shown.map { ($0.element.name, .field($0.offset, $0.element.type)) }
            + view.items.map { ($0.name, Source($0.content, view)) }
    }
}

extension SearchSchema.Rule {
    fileprivate init(_ rule: ViewFilter, _ view: View) {
        switch rule {
        case .absent(let type): self = .absent(type)
        case .constant(let word, let words): self = .constant(word, words: words)
        case .related(let other, let field): self = .related(other, other.position(field))
        case .variables(let other): self = .variables(other)
        case .localVariables(let other): self = .localVariables(other)
        case .tags: self = .tags
        case .listMember(let field): self = .listMember(view.position(field))
        case .unsupported: self = .unsupported
        }
    }
}

extension SearchSchema.Source {
    fileprivate init(_ item: ViewItem, _ view: View) {
        switch item {
        case .fieldOr(let field, let other): self = .fieldOr(view.position(field), view.position(other))
        case .text(let text): self = .text(text)
        case .null: self = .null
        }
    }
}

extension ViewValue {
    package static func key(_ key: Key) -> ViewValue { .integer(key.rawValue) }
}

extension View {
    package func equals(_ field: String, _ value: ViewValue) -> SearchFilter {
        .compare(field: self.position(field), .equal, values: [value])
    }
}

extension View {
    /// Whether a search shortens long values, as it does those of variables.
    var truncatesValues: Bool { self.fields.contains { $0.type == .serializedJSON } }
}
