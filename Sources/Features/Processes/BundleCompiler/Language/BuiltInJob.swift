import JobSchema

/// The bundle step of a built-in job. Only names, words and nested objects are checked here: most other values are
/// known only at run time, where the runner checks them.
extension JobDeclaration {
    var field: Field {
        let forms: [Shape?] = [
            self.shorthand.text.map { _ in .text }, self.shorthand.list.map { _ in .list(.anything) },
            .object(self.publicArguments.fields),
        ]
        return Field(self.name, .either(forms.compactMap { $0 }), self.summary)
    }
}

extension [JobArgument] {
    /// One field for each name, which may be declared for several actions.
    fileprivate var fields: [Field] {
        var fields: [Field] = []
        for argument in self where !fields.contains(where: { $0.name == argument.name }) {
            let all = self.filter { $0.name == argument.name }
            let shape = argument.isCheckedAtDeployment && all.count == 1 ? argument.type.shape : nil
            let about = all.map(\.summary).joined(separator: " ")
            // What only some actions require is left to the runner, unless other arguments can stand in for it.
            let isGeneral = self.contains { $0.group == argument.group && $0.actions.isEmpty }
            fields.append(Field(argument.name, shape ?? .anything, about, group: isGeneral ? argument.group : nil))
        }
        return fields
    }
}

extension JobArgument.ValueType {
    /// Nil if a bundle may have any value here.
    fileprivate var shape: Shape? {
        switch self {
        case .words(let words): .computed(.words(words))
        case .object(let members): .either([.object(members.fields), .pattern(.expression)])
        case .map(let inner): inner.shape.map { .either([.map(keys: nil, $0), .pattern(.expression)]) }
        default: nil
        }
    }
}
