import BPMNModel
import CommandLineClient
import JSON

/// An activity or event that an instance has entered.
struct PathStep: Hashable {
    let processID: String
    let elementID: String

    /// Nil for what only routes or groups other elements, so that adding a gateway or a sub-process is no difference.
    init?(_ elementID: String, in model: ProcessModel?) {
        guard let model, let element = model.index(of: elementID).map({ model.elements[$0] }) else { return nil }
        let isInner = element.kind == .endEvent && element.parent != 0
        let isPlainEvent = (element.kind == .startEvent || isInner) && element.event == nil
        let isContainer = [.process, .subProcess, .eventSubProcess].contains(element.kind)
        guard !isPlainEvent, !isContainer, !element.kind.rawValue.hasSuffix("Gateway") else { return nil }
        (processID, self.elementID) = (model.id, elementID)
    }
}

/// What a finished instance has done, and the test that makes it do so again.
struct RecordedRun {
    let history: InstanceHistory
    let test: TestCase
    let path: [PathStep]
    let state: String
    /// At its end, except for those that differ in each run.
    let variables: JSONObject
    /// Why the test may take another path.
    let warnings: [String]

    init(_ history: InstanceHistory) throws {
        var recording = Recording(history)
        let json = recording.test()
        self.history = history
        test = try TestCase.all(in: YAMLValue(json, file: "the recording"), folder: "")[0]
        path = history.events.compactMap { event in
            guard event.eventType == "element.activated", event.detail("elementType") != "multiInstanceBody" else {
                return nil
            }
            return PathStep(event.detail("elementId"), in: history.model(of: event))
        }
        state = json.member("expect")?.text("state") ?? ""
        variables = json.member("expect")?.member("variables")?.objectValue ?? JSONObject()
        warnings = recording.warnings
    }

    /// Whether the models that it ran with lack this step.
    func lacks(_ step: PathStep) -> Bool {
        !history.models.values.joined().contains { $0.id == step.processID && $0.index(of: step.elementID) != nil }
    }
}
