extension ProcessModel {
    /// The positions of the elements that an instance may still run, whatever its conditions give.
    ///
    /// - Parameter active: its active elements with their scopes. They are part of the result.
    package func elements(aheadOf active: [Int]) -> Set<Int> {
        var entered: Set<Int> = []
        var open: [Int] = []
        func follow(_ place: Int, isNew: Bool) {
            let element = elements[place]
            open += element.outgoing.map { flows[$0].target } + element.boundaryEvents
            // No flow leads to event sub-processes, handlers, targets of links and the activities of an ad-hoc scope.
            open += element.children.filter { child in
                let inner = elements[child]
                let isUnled = inner.incoming.isEmpty && inner.attachedTo == nil
                return isUnled && (isNew || element.loop != nil || inner.kind != .startEvent)
            }
        }
        for place in active { follow(place, isNew: false) }
        while let place = open.popLast() {
            if entered.insert(place).inserted { follow(place, isNew: true) }
        }
        return entered.union(active)
    }
}
