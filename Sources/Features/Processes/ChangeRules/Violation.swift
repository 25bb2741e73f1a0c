/// What must hold for a running instance to continue with another model.
package enum ConsistencyRule: String, Hashable, Sendable, CaseIterable {
    case activeNodeMissing = "ACTIVE_NODE_MISSING"
    case type = "TYPE"
    case multiInstance = "MI_CARDINALITY"
    case scope = "SCOPE"
    case variableType = "VAR_TYPE"
    case variableMissing = "VAR_MISSING"
    case access = "ACCESS_LISTS"
    case joinToken = "JOIN_TOKEN"
    case joinStuck = "JOIN_STUCK"
    case stuck = "STUCK"
    case pastInsert = "PAST_INSERT"
    case pastRemoval = "PAST_REMOVAL"
    case order = "ORDER"
    case compensation = "COMP_UNMAPPED"
    case exclusion = "EXCLUSION_LOST"
    case message = "MESSAGE_LOST"
    case regionIsolation = "REGION_ISOLATION"
    case regionBoundary = "REGION_BOUNDARY"
    case regionCompensation = "REGION_COMPENSATION"
    case regionRetroactive = "REGION_RETROACTIVE"
    case regionOpen = "REGION_OPEN"
    case regionAborting = "REGION_ABORTING"
    case notQuiescent = "NOT_QUIESCENT"
    case stale = "STALE"

    /// The rules that an operator may waive: the instance could continue, but with another outcome.
    package static let losses: [Self] = [.compensation, .exclusion, .message, .variableMissing, .pastInsert, .order]
}

/// A rule that a change breaks, or that it is warned about.
package struct Violation: Hashable, Sendable {
    package var rule: ConsistencyRule
    /// For `variableType`, the variable's name.
    package var elementID: String
    package var message: String

    package init(_ rule: ConsistencyRule, _ elementID: String, _ message: String) {
        self.rule = rule
        self.elementID = elementID
        self.message = message
    }

    package var text: String { "\(rule.rawValue)(\(elementID)): \(message)" }
}

extension [Violation] {
    private static var limit: Int { 50 }

    /// Keeps one finding for each rule and element, and at most 50 in all.
    package mutating func add(_ rule: ConsistencyRule, _ elementID: String, _ message: String) {
        guard count < Self.limit, !contains(where: { $0.rule == rule && $0.elementID == elementID }) else { return }
        append(Violation(rule, elementID, message))
    }

    package mutating func add(all others: [Violation]) {
        for other in others { add(other.rule, other.elementID, other.message) }
    }
}
