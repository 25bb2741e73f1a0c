/// The kinds of BPMN element. The engine has one behaviour per kind. A new kind needs a case with its traits here, a
/// row in the parser's table, and one in the table of behaviours.
public enum ElementKind: String, Hashable, Sendable, CaseIterable {
    case process
    case subProcess
    case eventSubProcess
    case startEvent
    case endEvent
    case intermediateCatchEvent
    case intermediateThrowEvent
    case boundaryEvent
    case task
    case manualTask
    case serviceTask
    case userTask
    case scriptTask
    case businessRuleTask
    case receiveTask
    case sendTask
    case callActivity
    case exclusiveGateway
    case parallelGateway
    case inclusiveGateway
    case complexGateway
    case eventBasedGateway
    case multiInstanceBody
    case adHocSubProcess
    case adHocSubProcessInnerInstance

    /// Every element instance in the log stores its kind as text, and the synthesized initializer would hash it.
    public init?(rawValue: String) {
        let length = rawValue.utf8.count
        let found = ElementKind.lengths.first { $0.length == length && $0.kind.rawValue == rawValue }
        guard let kind = found?.kind else { return nil }
        self = kind
    }

    private static let lengths: [(length: Int, kind: ElementKind)] = allCases.map { ($0.rawValue.utf8.count, $0) }

    /// The properties that model validation and the engine need.
    package var traits: ElementTraits {
        switch self {
        case .process: ElementTraits("process", .process, hasChildren: true)
        case .subProcess: ElementTraits("sub-process", .activity, .asInside, hasChildren: true)
        // It has no incoming flow, so it cannot make a flow wait.
        case .eventSubProcess:
            ElementTraits("event sub-process", .eventSubProcess, .always, hasChildren: true)
        case .startEvent: ElementTraits("start event", .catching, .withoutEvent)
        case .endEvent: ElementTraits("end event", .throwing, .whenThrown)
        case .intermediateCatchEvent: ElementTraits("intermediate catch event", .catching, .whenCaught)
        case .intermediateThrowEvent: ElementTraits("intermediate throw event", .throwing, .whenThrown)
        case .boundaryEvent: ElementTraits("boundary event", .catching)
        case .task: ElementTraits("undefined task", .activity, .always)
        case .manualTask: ElementTraits("manual task", .activity, .always)
        case .serviceTask: ElementTraits("service task", .activity)
        case .userTask: ElementTraits("user task", .activity)
        case .scriptTask: ElementTraits("script task", .activity)
        case .businessRuleTask: ElementTraits("business rule task", .activity)
        case .receiveTask: ElementTraits("receive task", .activity)
        case .sendTask: ElementTraits("send task", .activity)
        case .callActivity: ElementTraits("call activity", .activity, .always)
        case .exclusiveGateway: ElementTraits("exclusive gateway", .gateway, .always)
        case .parallelGateway: ElementTraits("parallel gateway", .gateway, .always)
        case .inclusiveGateway: ElementTraits("inclusive gateway", .gateway, .always)
        case .complexGateway: ElementTraits("complex gateway", .gateway, .always)
        case .eventBasedGateway: ElementTraits("event-based gateway", .gateway)
        case .multiInstanceBody: ElementTraits("loop", .wrapper, hasChildren: true)
        case .adHocSubProcess: ElementTraits("ad-hoc sub-process", .activity, hasChildren: true)
        case .adHocSubProcessInnerInstance: ElementTraits("inner instance", .wrapper, hasChildren: true)
        }
    }
}

/// The static properties of an element kind.
package struct ElementTraits: Hashable, Sendable {
    package enum Role: Hashable, Sendable {
        case process
        /// Has boundary events, mappings and a default flow.
        case activity
        /// An event that is waited for.
        case catching
        /// An event that is thrown.
        case throwing
        case gateway
        /// Contains the instances of a looping activity; never appears in a model.
        case wrapper
        /// Started by an event, concurrently with the rest of its scope. Has mappings, but no flows.
        case eventSubProcess
    }

    /// Whether an instance completes without waiting, so that a loop of only such elements would never end.
    package enum Passing: Hashable, Sendable {
        case never
        case always
        /// When it has neither an event definition nor a job.
        case withoutEvent
        /// As its event definition says, or without a job.
        case whenThrown
        /// As its event definition says.
        case whenCaught
        /// When everything inside of it does.
        case asInside
    }

    /// Its name in validation messages.
    package let words: String
    package let role: Role
    package let passing: Passing
    /// Whether it contains elements, which begin at a start event.
    package let hasChildren: Bool

    init(_ words: String, _ role: Role, _ passing: Passing = .never, hasChildren: Bool = false) {
        self.words = words
        self.role = role
        self.passing = passing
        self.hasChildren = hasChildren
    }

    /// With its article.
    package var phrase: String {
        let takesAn = ["a", "e", "i", "o", "u"].contains(words.prefix(1)) && !words.hasPrefix("user")
        return (takesAn ? "an " : "a ") + words
    }
}
