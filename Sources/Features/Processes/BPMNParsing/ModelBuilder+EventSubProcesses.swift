import BPMNModel

/// Validates the start events of event sub-processes, and conflicts between those of one scope.
extension ModelBuilder {
    mutating func checkStartEvent(ofEventSubProcess index: Int) {
        let starts = self.draft.elements[index].children.filter { self.draft.elements[$0].kind == .startEvent }
        if starts.isEmpty { self.reportMissingStart(of: index) }
        for start in starts.dropFirst() {
            self.report(
                .startEventDuplicate,
                at: self.draft.elementNodes[start],
                "The event sub-process has more than one start event.",
                advice: "Keep one of them, or make an event sub-process of its own for each."
            )
        }
    }

    /// The event sub-processes of one scope are subscribed at the same time, so their events must differ.
    mutating func checkEventSubProcesses(of scope: Int) {
        let handlers = self.draft.elements[scope].children.filter { self.draft.elements[$0].kind == .eventSubProcess }
        if handlers.count < 2 { return }
        let starts = handlers.compactMap { handler in
            self.draft.elements[handler].children.first {
                self.draft.elements[$0].kind == .startEvent && !self.draft.incompleteElements.contains($0)
            }
        }
        self.checkNamesDiffer(among: starts, in: "event sub-processes of a scope")
        self.checkCodesDiffer(among: starts, on: "a scope", of: "event sub-processes")
    }
}
