/// A type, as written after `instance of`, for a function's parameter or in a decision model.
package indirect enum FEELType: Sendable, Equatable {
    case any
    case null
    case number
    case string
    case boolean
    case date
    case time
    case dateTime
    case daysTimeDuration
    case yearsMonthsDuration
    case list(FEELType)
    case range(FEELType)
    case context([ContextMember])
    case function
    /// A name that is none of FEEL's own types. It is looked up when it is used, so a type may refer to itself.
    case named(String)

    /// An entry that a context must have.
    package struct ContextMember: Sendable, Equatable {
        package let name: String
        package let type: FEELType

        package init(name: String, type: FEELType) {
            self.name = name
            self.type = type
        }
    }
}

/// A parameter of a function.
package struct FEELParameter: Sendable {
    package let name: String
    package let type: FEELType

    package init(name: String, type: FEELType = .any) {
        self.name = name
        self.type = type
    }
}

extension Evaluator {
    /// What `instance of` says; null is of no type but its own.
    mutating func isInstance(_ value: FEELValue, of type: FEELType) throws(FEELEvaluationError) -> FEELValue {
        if case .named(let name) = type, self.types[name] == nil {
            return self.null("The type '\(name)' is unknown")
        }
        if value.isNull { return .boolean(type == .null) }
        return .boolean(try self.conforms(value, to: type))
    }

    /// Whether a value is of a type; null is of every type.
    mutating func conforms(_ value: FEELValue, to type: FEELType) throws(FEELEvaluationError) -> Bool {
        try self.step()
        switch (type, value) {
        case (.any, _), (_, .null): return true
        case (.number, .number), (.string, .string), (.boolean, .boolean), (.date, .date), (.time, .time),
            (.dateTime, .dateTime), (.daysTimeDuration, .daysTimeDuration),
            (.yearsMonthsDuration, .yearsMonthsDuration), (.function, .function):
            return true
        case (.list(let element), .list(let elements)):
            if element == .any { return true }
            for value in elements where try !self.conforms(value, to: element) {
                return false
            }
            return true
        case (.range(let element), .range(let range)):
            guard try self.conforms(range.start, to: element) else { return false }
            return try self.conforms(range.end, to: element)
        case (.context(let members), .context(let context)):
            for member in members {
                guard let entry = context[member.name],
                    try self.conforms(entry, to: member.type)
                else { return false }
            }
            return true
        case (.named(let name), _):
            guard let definition = self.types[name] else {
                // The warning also keeps the answer from being computed before the types are known.
                self.warn("The type '\(name)' is unknown")
                return false
            }
            try self.enter()
            defer { self.leave() }
            return try self.conforms(value, to: definition)
        default: return false
        }
    }

    /// A value as a type: itself, the only element of a list, a list of itself or, if asked for, a date as its
    /// midnight in UTC. Nil if it does not conform.
    mutating func coerce(
        _ value: FEELValue,
        to type: FEELType,
        widensDates: Bool
    ) throws(FEELEvaluationError) -> FEELValue? {
        if try self.conforms(value, to: type) { return value }
        if case .list(let elements) = value, elements.count == 1, try self.conforms(elements[0], to: type) {
            return elements[0]
        }
        if try self.conforms(.list([value]), to: type) { return .list([value]) }
        guard widensDates, case .date(let date) = value else { return nil }
        let midnight = FEELValue.dateTime(FEELDateTime(date: date, time: FEELTime.midnight.inZone(.utc)))
        return try self.conforms(midnight, to: type) ? midnight : nil
    }
}
