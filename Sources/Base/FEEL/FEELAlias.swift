/// A string that also equals other spellings of itself, such as the name of a person.
package final class FEELAlias: Sendable {
    private let text: String
    private let isSame: @Sendable (String) -> Bool

    package init(_ text: String, isSame: @escaping @Sendable (String) -> Bool) {
        self.text = text
        self.isSame = isSame
    }

    func joins(_ left: String, _ right: String) -> Bool {
        Evaluator.areEqual(left, text) ? isSame(right) : Evaluator.areEqual(right, text) && isSame(left)
    }
}
