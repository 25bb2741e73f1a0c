import BPMNModel

/// How one BPMN element becomes an element of the model.
struct ElementRow: Sendable {
    let kind: ElementKind
    /// Reads the settings of this kind. The id, name, scope and mappings are already set.
    let read: @Sendable (inout ModelBuilder, inout ElementContext) -> Void

    init(_ kind: ElementKind, _ read: @escaping @Sendable (inout ModelBuilder, inout ElementContext) -> Void) {
        self.kind = kind
        self.read = read
    }
}

extension ModelBuilder {
    /// The supported flow nodes by their BPMN name. To add one, add a row and its function.
    static let elementTable: [String: ElementRow] = [
        "adHocSubProcess": ElementRow(.adHocSubProcess) { $0.readAdHoc(&$1) },
        "boundaryEvent": ElementRow(.boundaryEvent) { $0.readEvent(&$1) },
        "businessRuleTask": ElementRow(.businessRuleTask) { $0.readBusinessRuleTask(&$1) },
        "callActivity": ElementRow(.callActivity) { $0.readCallActivity(&$1) },
        "complexGateway": ElementRow(.complexGateway) { $0.readComplexGateway(&$1) },
        "endEvent": ElementRow(.endEvent) { $0.readEvent(&$1) },
        "eventBasedGateway": ElementRow(.eventBasedGateway) { $0.readInstantiation(of: &$1) },
        "exclusiveGateway": ElementRow(.exclusiveGateway) { _, _ in },
        "inclusiveGateway": ElementRow(.inclusiveGateway) { _, _ in },
        "intermediateCatchEvent": ElementRow(.intermediateCatchEvent) { $0.readEvent(&$1) },
        "intermediateThrowEvent": ElementRow(.intermediateThrowEvent) { $0.readEvent(&$1) },
        "manualTask": ElementRow(.manualTask) { _, _ in },
        "parallelGateway": ElementRow(.parallelGateway) { _, _ in },
        "receiveTask": ElementRow(.receiveTask) { $0.readReceiveTask(&$1) },
        "scriptTask": ElementRow(.scriptTask) { $0.readScriptTask(&$1) },
        "sendTask": ElementRow(.sendTask) { $0.readJobTask(&$1) },
        "serviceTask": ElementRow(.serviceTask) { $0.readServiceTask(&$1) },
        "startEvent": ElementRow(.startEvent) { $0.readEvent(&$1) },
        "subProcess": ElementRow(.subProcess) { _, _ in },
        "task": ElementRow(.task) { _, _ in },
        "transaction": ElementRow(.subProcess) { $1.element.isTransaction = true },
        "userTask": ElementRow(.userTask) { $0.readUserTask(&$1) },
    ]
}
