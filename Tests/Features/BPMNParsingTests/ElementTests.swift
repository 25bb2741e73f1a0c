import BPMNModel
import Testing

@Suite struct ElementTests {
    @Test func `a copy of an element is changed alone, and elements are equal by what they hold`() {
        let original = Element(id: "a", kind: .task)
        var (renamed, linked, counted) = (original, original, original)

        renamed.name = "b"
        linked.outgoing.append(3)
        counted.startQuantity = 2

        #expect(original == Element(id: "a", kind: .task))
        #expect(renamed.name == "b" && linked.outgoing == [3] && counted.startQuantity == 2)
        #expect(Set([original, renamed, linked, counted, Element(id: "a", kind: .task)]).count == 4)
    }

    @Test func `each kind is found by its spelling, and by no other`() {
        for kind in ElementKind.allCases { #expect(ElementKind(rawValue: kind.rawValue) == kind) }
        for text in ["", "Task", "tas", "tasks"] { #expect(ElementKind(rawValue: text) == nil) }
    }
}
