import FEEL

/// A type of DMN: one of FEEL's, or an item definition.
indirect enum DataType: Sendable {
    case builtin(FEELType)
    case list(DataType)
    case structure([(name: String, type: DataType)])
    case function(result: DataType)
    case constrained(DataType, FEELUnaryTests)
    /// An index into `Graph.types`, so that a definition can refer to itself.
    case defined(Int)

    /// FEEL's types in the spellings of the standard, of XML Schema and of Camunda 7 and 8.
    init?(builtin name: String) {
        let name = name.lowercased()
        switch name.split(separator: ":").last ?? "" {
        case "any": self = .builtin(.any)
        case "string": self = .builtin(.string)
        case "number", "integer", "int", "long", "double", "decimal": self = .builtin(.number)
        case "boolean": self = .builtin(.boolean)
        case "date": self = .builtin(.date)
        case "time": self = .builtin(.time)
        case "datetime", "date and time": self = .builtin(.dateTime)
        case "daytimeduration", "days and time duration": self = .builtin(.daysTimeDuration)
        case "yearmonthduration", "years and months duration": self = .builtin(.yearsMonthsDuration)
        case "context": self = .structure([])
        case "list": self = .list(.builtin(.any))
        case "range": self = .builtin(.range(.any))
        case "function": self = .function(result: .builtin(.any))
        default: return nil
        }
    }

    /// The name under which FEEL knows an item definition; no name in a file can equal it.
    static func key(_ index: Int) -> String { "\u{1}\(index)" }

    /// The type as `instance of` sees it.
    var feelType: FEELType {
        switch self {
        case .builtin(let type): type
        case .list(let element): .list(element.feelType)
        case .structure(let members): .context(members.map { .init(name: $0.name, type: $0.type.feelType) })
        case .function: .function
        case .constrained(let base, _): base.feelType
        case .defined(let index): .named(DataType.key(index))
        }
    }
}

/// The type that a `typeRef` asks of a value.
struct DeclaredType: Sendable {
    var type: DataType
    var name: String
    /// What has the type, as the start of a sentence.
    var subject: String
    /// False when a value of another type passes unchanged.
    var isEnforced = true
}

extension FEELType {
    /// The temporal value that ISO 8601 text stands for. JSON has no other way to carry one.
    func value(fromText text: String) -> FEELValue? {
        switch self {
        case .date: FEELDate(text).map(FEELValue.date)
        case .time: FEELTime(text).map(FEELValue.time)
        case .dateTime: FEELDateTime(text).map(FEELValue.dateTime)
        case .daysTimeDuration: FEELDaysTimeDuration(text).map(FEELValue.daysTimeDuration)
        case .yearsMonthsDuration: FEELYearsMonthsDuration(text).map(FEELValue.yearsMonthsDuration)
        default: nil
        }
    }
}

extension Graph {
    /// Reports a wrong value. Camunda fails the evaluation; the standard goes on with null, which the caller returns.
    ///
    /// - Parameter reason: the message without values, if it has any.
    func reject(_ message: String, reason: String? = nil, _ feel: inout FEELEvaluation) throws(FEELEvaluationError) {
        guard self.dialect == .standard else { throw .failed(message) }
        feel.warn(message)
        feel.fail(String((reason ?? message).dropLast()), in: "")
    }

    /// A value as its declared type, or nil after `reject`.
    func check(
        _ value: FEELValue,
        _ declared: DeclaredType?,
        _ feel: inout FEELEvaluation
    ) throws(FEELEvaluationError) -> FEELValue? {
        guard let declared else { return value }
        if let value = try self.coerce(value, to: declared.type, &feel) { return value }
        guard declared.isEnforced else { return value }
        let found = if case .string(let text) = value { "the string \(quoted(text))" } else { "this \(value.typeName)" }
        let rule = "\(declared.subject) must be of type \(quoted(declared.name))"
        try self.reject("\(rule), which \(found) is not.", reason: "\(rule), not \(value.typeName).", &feel)
        return nil
    }

    func coerce(
        _ value: FEELValue,
        to type: DataType,
        _ feel: inout FEELEvaluation
    ) throws(FEELEvaluationError) -> FEELValue? {
        if let value = try self.admit(value, as: type, &feel) { return value }
        if case .list(let elements) = value {
            // Camunda Modeler has no list types, so there a list is declared with the type of its elements.
            if self.dialect == .camunda, let list = try self.admit(value, as: .list(type), &feel) { return list }
            if elements.count == 1, let only = try self.admit(elements[0], as: type, &feel) { return only }
        }
        return try self.admit(.list([value]), as: type, &feel)
    }

    /// The value if it conforms to the type, with text converted where the type is temporal.
    private func admit(
        _ value: FEELValue,
        as type: DataType,
        _ feel: inout FEELEvaluation
    ) throws(FEELEvaluationError) -> FEELValue? {
        if case .null = value { return value }
        if case .builtin(let builtin) = type {
            if try feel.conforms(value, to: builtin) { return value }
            if case .date = value, builtin == .dateTime { return try feel.coerce(value, to: builtin) }
            guard self.dialect == .camunda, case .string(let text) = value else { return nil }
            return builtin.value(fromText: text)
        }
        try feel.step()
        try feel.enter()
        defer { feel.leave() }
        switch (type, value) {
        case (.defined(let index), _): return try self.admit(value, as: self.types[index], &feel)
        case (.function, .function): return value
        case (.constrained(let base, let tests), _):
            guard let value = try self.admit(value, as: base, &feel) else { return nil }
            return try feel.test(value, against: tests, in: FEELContext()) == true ? value : nil
        case (.list(let element), .list(var elements)):
            try feel.step(count: elements.count)
            for index in elements.indices {
                guard let admitted = try self.admit(elements[index], as: element, &feel) else { return nil }
                elements[index] = admitted
            }
            return .list(elements)
        case (.structure(let members), .context(var context)):
            try feel.step(count: members.count)
            for (name, type) in members {
                // JSON leaves out what is null.
                if self.dialect == .camunda, context[name] == nil { continue }
                guard let entry = context[name], let admitted = try self.admit(entry, as: type, &feel) else {
                    return nil
                }
                context[name] = admitted
            }
            return .context(context)
        default: return nil
        }
    }
}
