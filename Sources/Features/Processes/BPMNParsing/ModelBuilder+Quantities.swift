import BPMNModel

/// `startQuantity` and `completionQuantity`: the tokens that an activity consumes and produces.
extension ModelBuilder {
    private static let greatestQuantity: Int32 = 1_000

    mutating func readQuantities(of context: inout ElementContext) {
        context.element.startQuantity = self.quantity("startQuantity", of: context.node)
        context.element.completionQuantity = self.quantity("completionQuantity", of: context.node)
    }

    /// All of these flows are taken in one step.
    mutating func checkQuantity(_ index: Int) {
        let element = self.draft.elements[index]
        let count = Int(element.completionQuantity) * element.outgoing.count
        guard element.completionQuantity > 1, count > Int(Self.greatestQuantity) else { return }
        self.report(
            .quantity,
            at: self.draft.elementNodes[index],
            "An element can take up to \(Self.greatestQuantity) flows at once, not \(count).",
            advice: "Lower 'completionQuantity'."
        )
    }

    private mutating func quantity(_ name: String, of node: Int) -> Int32 {
        guard let text = self.tree.attribute(name, of: node) else { return 1 }
        if let number = Int32(text), (1...Self.greatestQuantity).contains(number) { return number }
        self.report(
            .quantity,
            at: node,
            "'\(name)' must be a whole number from 1 to \(Self.greatestQuantity), not \(quoted(text)).",
            advice: "Correct the number or remove it."
        )
        return 1
    }
}
