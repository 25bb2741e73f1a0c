import ChangeRules
import Records

/// Options for fitting an instance to another model, beyond matching equal ids.
package struct ChangeOptions: Hashable, Sendable {
    /// How the operator has asked for the change.
    enum Manner {
        /// By the model alone, ad hoc or by rule.
        case model
        /// By a map of the active elements. A changed event starts afresh, unless it is mapped.
        case map
        /// By a retry, which starts the failed steps afresh.
        case retry
    }

    package var mappings: [MappingInstruction] = []
    /// Active elements that are canceled. Their tokens return to the flows that they came by.
    package var dropped: [String] = []
    /// Accepts `PAST_INSERT` and `ORDER`.
    package var allowsPast = false
    /// The losses that the operator accepts, a line each: a rule, or a rule with an element in parentheses.
    package var accepted: String?
    var manner = Manner.model
    /// The variables of the process that are set with the change.
    var provided: Set<String> = []

    package init() {}

    func accepts(_ rule: ConsistencyRule, _ elementID: String) -> Bool {
        if allowsPast, rule == .pastInsert || rule == .order { return true }
        let names = [rule.rawValue, "\(rule.rawValue)(\(elementID))"]
        return accepted?.split(separator: "\n").contains { names.contains(String($0)) } ?? false
    }

    /// The value of `accepted` for names such as `COMP_UNMAPPED`, `COMP_UNMAPPED(deposit)` or `comp_unmapped:deposit`.
    package static func accepting(_ names: [String]) throws(Rejection) -> String {
        var lines: [String] = []
        for name in names {
            let word = name.prefix { $0 != "(" && $0 != ":" }
            var element = name.dropFirst(word.count + 1)
            if name.dropFirst(word.count).first == "(", element.last == ")" { element.removeLast() }
            guard let rule = ConsistencyRule(rawValue: word.uppercased()), ConsistencyRule.losses.contains(rule),
                element.isEmpty == (word == name), name.utf8.count <= 1_024, !name.contains(where: \.isNewline)
            else {
                let known = ConsistencyRule.losses.map(\.rawValue).joined(separator: ", ")
                throw Rejection(
                    .invalidArgument,
                    "'\(name.prefix(200))' cannot be accepted. Name one of \(known), alone or as RULE(element)"
                )
            }
            lines.append(element.isEmpty ? rule.rawValue : "\(rule.rawValue)(\(element))")
        }
        return lines.joined(separator: "\n")
    }
}
