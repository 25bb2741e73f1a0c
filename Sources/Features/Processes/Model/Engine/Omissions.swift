package import FEEL

/// Members that a runner has left out of a result or an event, because it could not give them whole. Their object has
/// the reason for each in `_omitted`, where `*` stands for any member.
package enum Omissions {
    private static let absence = "No context entry found with key '"

    /// Stops an expression that has read such a member, even with a default: the data exists.
    ///
    /// - Parameter variables: those that the expression has read.
    static func check(_ result: FEELResult, among variables: some Collection<FEELValue>) throws {
        guard let reason = reason(for: result, among: variables) else { return }
        throw StepFailure(type: .extractValue, message: reason)
    }

    /// Nil unless the expression has read such a member.
    package static func reason(for result: FEELResult, among variables: some Collection<FEELValue>) -> String? {
        for warning in result.warnings where warning.hasPrefix(absence) {
            let name = String(warning.dropFirst(absence.count).dropLast())
            guard let reason = variables.flatMap({ reasons(for: name, in: $0) }).min() else { continue }
            return "'\(name)' cannot be read. \(reason.prefix(300))"
        }
        return nil
    }

    private static func reasons(for name: String, in value: FEELValue) -> [String] {
        switch value {
        case .list(let items): return items.flatMap { reasons(for: name, in: $0) }
        case .context(let object):
            if case .context(let omitted)? = object["_omitted"],
                case .string(let reason)? = omitted[name] ?? omitted["*"]
            {
                return [reason]
            }
            return object.entries.flatMap { reasons(for: name, in: $0.value) }
        default: return []
        }
    }
}
