package import FEEL
package import JSON

/// A form with its conditions, texts, options and values worked out for some data.
package struct ResolvedForm: Sendable, Equatable {
    /// A value that breaks a rule of its field.
    package struct Violation: Sendable, Equatable {
        /// The field's place in the data, such as `items.0.price`.
        package let key: String
        package let message: String
    }

    /// The visible components, ready to be drawn.
    package internal(set) var components: [JSONValue] = []
    /// What submitting the form sets.
    package internal(set) var variables = JSONObject()
    package internal(set) var shown = ShownValues()
    package internal(set) var violations: [Violation] = []
    /// The references to documents that were entered and that the variables did not hold.
    package internal(set) var uploads: [JSONValue] = []
}

extension Form {
    /// - Parameters:
    ///   - variables: what the task sees.
    ///   - entered: what the user has changed, nested like the variables. A row of a dynamic list that continues a row
    ///     of the variable has that row's index as `$row`. Whatever is not an editable, visible field is ignored.
    package func resolve(
        variables: JSONObject,
        entered: JSONObject,
        environment: FEELEnvironment
    ) throws(FormLimitError) -> ResolvedForm {
        var resolver = Resolver(evaluation: Evaluation(environment))
        var data = JSONValue.object(variables)
        // Conditions and computed values may depend on fields further down, so rounds repeat until nothing changes.
        for _ in 0..<FormLimits.rounds {
            let frame = Resolver.Frame(
                scope: FormScope(data: FormScope.Data(data)),
                original: .object(variables),
                entered: .object(entered)
            )
            let next = try resolver.round(self.components, frame)
            if next == data { return resolver.result }
            data = next
        }
        throw FormLimitError(
            description: "The form's values still change after \(FormLimits.rounds) rounds. Look for computed values "
                + "or conditions that depend on each other in a circle, or in a chain of more than 30"
        )
    }
}
