/// First in, first out. An element is released as soon as it is removed.
struct Queue<Element> {
    /// The oldest elements, in reverse.
    private var front: [Element] = []
    private var back: [Element] = []

    var isEmpty: Bool { self.front.isEmpty && self.back.isEmpty }
    var first: Element? { self.front.last ?? self.back.first }

    mutating func append(_ element: Element) { self.back.append(element) }

    mutating func popFirst() -> Element? {
        if self.front.isEmpty {
            swap(&self.front, &self.back)
            self.front.reverse()
        }
        return self.front.popLast()
    }
}
