/// A violation that the audit found.
package struct Finding: Hashable, Sendable {
    package enum Kind: String, CaseIterable, Hashable, Sendable {
        /// Acknowledged, but not there.
        case lost
        /// Present or executed more often than it should be.
        case doubled
        /// Not finished in time.
        case stuck
        /// Any other contradiction of a response.
        case wrong
    }

    package var kind: Kind
    package var text: String

    package init(_ kind: Kind, _ text: String) {
        self.kind = kind
        self.text = text
    }
}
