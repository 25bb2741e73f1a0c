import Basics
import FEEL
import JSON

/// A rule that a value breaks. The console translates it by its code.
struct BrokenRule {
    let code: String
    let message: String
    var limit = ""

    var json: JSONValue {
        JSONValue(members: ["code": .string(self.code), "limit": .string(self.limit), "message": .string(self.message)])
    }
}

extension Field {
    /// For a value that the field cannot hold.
    var malformed: BrokenRule {
        switch self.component.kind {
        case .number: BrokenRule(code: "number", message: "Enter a number.")
        case .datetime: BrokenRule(code: "date", message: "Enter a valid date or time.")
        case _ where self.component.kind.hasOptions: BrokenRule(code: "option", message: "Choose from the options.")
        default: BrokenRule(code: "type", message: "The value has the wrong type for this field.")
        }
    }

    /// - Parameter value: normalized.
    func brokenRule(_ value: JSONValue) -> BrokenRule? {
        let isEmpty = value == self.empty
        if self.isRequired, isEmpty || value.stringValue?.trimmed.isEmpty == true {
            return BrokenRule(code: "required", message: "This field is required.")
        }
        if isEmpty { return nil }
        switch self.component.kind {
        case .textfield, .textarea: return self.brokenRule(text: value.text)
        case .number: return value.decimal.flatMap(self.brokenRule(number:))
        case .datetime: return self.brokenRule(moment: value.text)
        case .filepicker: return self.brokenRule(files: value.arrayValue ?? [])
        default: return nil
        }
    }

    private func brokenRule(text: String) -> BrokenRule? {
        let length = Decimal(Int64(text.trimmed.count))
        if let minimum = self.minimum, length < minimum {
            return BrokenRule(code: "minLength", message: "Enter at least \(minimum) characters.", limit: "\(minimum)")
        }
        if let maximum = self.maximum, maximum < length {
            return BrokenRule(code: "maxLength", message: "Enter at most \(maximum) characters.", limit: "\(maximum)")
        }
        if let source = self.component["validate.pattern"].stringValue, Pattern(source)?.matches(text) == false {
            let custom = self.component["validate.patternErrorMessage"].text
            guard custom.isEmpty else { return BrokenRule(code: "custom", message: custom) }
            return BrokenRule(code: "pattern", message: "The text must match the pattern \(source).", limit: source)
        }
        switch self.component["validate.validationType"].stringValue {
        case "email" where Pattern.email?.matches(text) == false:
            return BrokenRule(code: "email", message: "Enter an email address, such as name@example.com.")
        case "phone" where Pattern.phone?.matches(text.filter { !" -()./".contains($0) }) == false:
            return BrokenRule(code: "phone", message: "Enter an international phone number, such as +49 30 123456.")
        default: return nil
        }
    }

    private func brokenRule(number: Decimal) -> BrokenRule? {
        if let minimum = self.minimum, number < minimum {
            return BrokenRule(code: "min", message: "The number must be at least \(minimum).", limit: "\(minimum)")
        }
        if let maximum = self.maximum, maximum < number {
            return BrokenRule(code: "max", message: "The number must be at most \(maximum).", limit: "\(maximum)")
        }
        if let digits = self.component["decimalDigits"].decimal?.int64, (0...100).contains(digits),
            let rounded = number.rounded(toScale: Int(digits), .floor), rounded < number
        {
            guard digits > 0 else { return BrokenRule(code: "integer", message: "Enter a whole number.") }
            return BrokenRule(code: "digits", message: "Enter at most \(digits) decimal places.", limit: "\(digits)")
        }
        if let step = self.component["increment"].decimal, !step.isZero, number.modulo(step)?.isZero == false {
            return BrokenRule(code: "step", message: "The number must be a multiple of \(step).", limit: "\(step)")
        }
        return nil
    }

    private func brokenRule(moment: String) -> BrokenRule? {
        guard self.component["disallowPassedDates"] == .bool(true),
            let date = FEELDate(moment) ?? FEELDateTime(moment)?.date
        else { return nil }
        // The user's time zone is unknown, so a day is past only when it has ended everywhere.
        let earliestToday = (self.now - 12 * 3_600_000) / 86_400_000
        return date.daysSinceEpoch < earliestToday
            ? BrokenRule(code: "past", message: "The date must not be in the past.") : nil
    }

    private func brokenRule(files: [JSONValue]) -> BrokenRule? {
        if files.count > 1, !self.allowsSeveralFiles {
            return BrokenRule(code: "oneFile", message: "Choose only one file.")
        }
        let types = self.accept.lowercased().split(separator: "," as Character).map { String($0).trimmed }
        let isAccepted = { (file: JSONValue) -> Bool in
            let name = file[path: ["metadata", "fileName"]]?.text.lowercased() ?? ""
            let mediaType = (file[path: ["metadata", "contentType"]]?.text.lowercased() ?? "").prefix { $0 != ";" }
            return types.contains { type in
                if type.hasPrefix(".") { return name.hasSuffix(type) }
                return type == "*/*" || (type.hasSuffix("*") ? mediaType.hasPrefix(type.dropLast()) : mediaType == type)
            }
        }
        if types.isEmpty || files.allSatisfy(isAccepted) { return nil }
        return BrokenRule(code: "fileType", message: "Choose files of these types: \(self.accept).", limit: self.accept)
    }
}
