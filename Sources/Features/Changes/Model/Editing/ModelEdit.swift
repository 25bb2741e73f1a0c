package struct ModelEdit: Hashable, Sendable {
    package enum Operation: String, Sendable, CaseIterable {
        case insert = "INSERT"
        case remove = "REMOVE"
        case replace = "REPLACE"
    }

    package var operation = Operation.insert
    package var elementID = ""
    /// For an insertion: an element with one outgoing flow, or a flow.
    package var after: String?
    package var name: String?
    /// With none of these four, the new element is a service task whose job type is its id.
    package var jobType: String?
    package var isUserTask = false
    package var calledProcess: String?
    package var service: String?
    /// Selects among the providers of `service`.
    package var rule: String?

    package init() {}
}

/// Why an edit cannot be made.
package struct EditError: Error {
    package let message: String

    init(_ message: String) { self.message = message }
}
