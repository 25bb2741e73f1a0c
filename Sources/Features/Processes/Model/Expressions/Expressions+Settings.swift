import BPMNModel
import Basics
import FEEL

/// Evaluates the settings of user tasks, such as assignees and due dates.
extension Expressions {
    /// A string; nil for null or an empty string.
    func evaluateOptionalText(
        _ expression: ModelExpression?,
        _ what: String,
        in active: ActiveElement,
        chain: [Key]
    ) throws -> String? {
        guard let expression else { return nil }
        switch try evaluateNotingFailures(expression, in: active, chain: chain) {
        case .null: return nil
        case .string(let text): return text.isEmpty ? nil : text
        case let other: throw unexpected(other, what, "a STRING", of: active)
        }
    }

    /// A list of names: a FEEL list of strings or text separated by commas; null is none.
    func evaluateNames(
        _ expression: ModelExpression?,
        _ what: String,
        in active: ActiveElement,
        chain: [Key]
    ) throws -> [String] {
        try evaluateOptionalNames(expression, what, in: active, chain: chain) ?? []
    }

    /// As `evaluateNames`, but nil where there is no list.
    func evaluateOptionalNames(
        _ expression: ModelExpression?,
        _ what: String,
        in active: ActiveElement,
        chain: [Key]
    ) throws -> [String]? {
        guard let expression else { return nil }
        let value = try evaluateNotingFailures(expression, in: active, chain: chain)
        switch value {
        case .null: return nil
        case .string(let text):
            return text.split(separator: ",").map { $0.trimmingSpaces() }.filter { !$0.isEmpty }
        case .list(let items):
            return try items.map {
                guard case .string(let name) = $0 else { throw unexpected($0, what, "a list of STRING", of: active) }
                return name
            }
        default: throw unexpected(value, what, "a list", of: active)
        }
    }

    /// A date-time and its instant; nil for null or an empty string.
    func evaluateDate(
        _ expression: ModelExpression?,
        _ what: String,
        in active: ActiveElement,
        chain: [Key]
    ) throws -> (dateTime: FEELDateTime, time: GroupTime)? {
        guard let expression else { return nil }
        let value = try evaluateNotingFailures(expression, in: active, chain: chain)
        let dateTime: FEELDateTime?
        switch value {
        case .null: return nil
        case .string(let text) where text.isEmpty: return nil
        case .string(let text): dateTime = FEELDateTime(TimerDateSyntax.normalized(text))
        case .dateTime(let known): dateTime = known
        default: dateTime = nil
        }
        guard let dateTime, let time = dateTime.epochMilliseconds(environment.timeZoneRules) else {
            throw unexpected(value, what, "a date and time", of: active)
        }
        return (dateTime, GroupTime(time))
    }

    private func unexpected(
        _ value: FEELValue,
        _ what: String,
        _ expected: String,
        of active: ActiveElement
    ) -> StepFailure {
        StepFailure(
            type: .extractValue,
            message: "In '\(active.element.id)', \(what) must be \(expected), but is \(describe(value))"
        )
    }
}
