/// An argument, option or flag of a command, with the names that follow from its property.
package struct Parameter {
    let declaration: Declaration
    /// With their dashes. An argument has none.
    let names: [String]
    /// The word between angle brackets in help.
    package let valueName: String
    /// The title of its group.
    let section: String?
    /// What a flag stores.
    var flagValue = true

    init(_ declaration: Declaration, names: [String], property: String, section: String? = nil) {
        self.declaration = declaration
        self.names = names
        self.section = section
        let longName = names.first { $0.hasPrefix("--") }.map { String($0.dropFirst(2)) }
        self.valueName = declaration.help.valueName ?? longName ?? property.hyphenated
    }

    var kind: Declaration.Kind { declaration.kind }
    var abstract: String { declaration.help.abstract }
    var isShown: Bool { declaration.help.visibility == .shown }

    /// The first long name, or else the first name, with its dashes.
    package var preferredName: String? { names.first { $0.hasPrefix("--") } ?? names.first }

    package var completion: CompletionKind? {
        declaration.completion ?? (declaration.allValues.isEmpty ? nil : .list(declaration.allValues))
    }

    /// `--name <value>`, `--name` or `<value>`.
    func spelling(name: String?) -> String {
        [name, kind == .flag ? nil : "<\(valueName)>"].compactMap { $0 }.joined(separator: " ")
    }

    /// Like `--name <value> ...`, as a usage line has it.
    var synopsis: String { spelling(name: preferredName) + (declaration.isRepeating ? " ..." : "") }

    /// The parameters that fill `values` and its groups, in the order of their properties.
    static func all(of values: any ParsableArguments, section: String? = nil) -> [Parameter] {
        Mirror(reflecting: values).children.flatMap { label, property -> [Parameter] in
            guard let declaration = (property as? any DeclaredProperty)?.declaration else {
                guard let group = property as? any GroupProperty else { return [] }
                return group.sections.flatMap { all(of: $0.members, section: $0.title ?? section) }
            }
            // A wrapper is stored under its property's name, after an underscore.
            let name = String(label?.dropFirst() ?? "")
            let names = declaration.name.names(for: name)
            let parameter = Parameter(declaration, names: names, property: name, section: section)
            guard declaration.isInvertible else { return [parameter] }
            let negations = names.filter { $0.hasPrefix("--") }.map { "--no-" + $0.dropFirst(2) }
            var inverse = Parameter(declaration, names: negations, property: name, section: section)
            inverse.flagValue = false
            return [parameter, inverse]
        }
    }
}
