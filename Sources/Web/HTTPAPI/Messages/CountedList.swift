/// A list with `page.totalItems`, as in the response to a search.
package struct CountedList<Item: APIMessage>: APIMessage {
    private var items: [Item] = []
    private var page = ItemTotal()

    package init() {}

    /// - Parameter total: if these are not all items.
    package init(_ items: [Item], total: Int? = nil) {
        (self.items, self.page) = (items, ItemTotal(count: total ?? items.count))
    }

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("items", &self.items, .list(.message))
        visitor.field("page", &self.page, .message)
    }
}

private struct ItemTotal: APIMessage {
    var count = 0

    mutating func fields(_ visitor: inout MessageVisitor) { visitor.field("totalItems", &self.count, .integer) }
}
