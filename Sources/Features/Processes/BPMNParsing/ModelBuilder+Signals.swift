import BPMNModel

extension ModelBuilder {
    mutating func readSignalEvent(_ context: inout ElementContext, _ node: Int) {
        guard let reference = self.reference("signalRef", of: node) else {
            return self.report(
                .signalMissing,
                at: node,
                "The reference to a signal is missing.",
                advice: "Choose the signal."
            )
        }
        guard let signal = self.roots["signal"]?[reference] else {
            return self.reportDangling("signalRef", reference, kind: "a signal of this file", at: node)
        }
        guard let name = self.expression("name", of: signal) else {
            return self.report(
                .signalName,
                at: signal,
                "The signal has no name.",
                advice: "Set the name under which the signal is broadcast."
            )
        }
        if context.place == .startEvent { self.checkReadsNoVariables(name, at: node) }
        context.element.event = .signal(SignalDefinition(name: name))
    }
}
