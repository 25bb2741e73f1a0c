/// Paths and filters.
extension Evaluator {
    mutating func property(_ name: String, of value: FEELValue) throws(FEELEvaluationError) -> FEELValue {
        switch value {
        case .context(let context):
            if let entry = context[name] { return entry }
            return self.null("No context entry found with key '\(name)'")
        case .list(let elements):
            try self.step(count: elements.count)
            var values: [FEELValue] = []
            values.reserveCapacity(elements.count)
            for element in elements {
                if case .list = element {
                    values.append(self.null("Expected a context, but got list"))
                } else {
                    values.append(try self.property(name, of: element))
                }
            }
            return try self.produce(values)
        case .null: return self.null("No context entry found with key '\(name)' in Null")
        default:
            if let property = self.temporalProperty(name, of: value) { return property }
            return self.null("No property found with name '\(name)' of value with type '\(value.typeName)'")
        }
    }

    mutating func element(_ index: Int, of value: FEELValue) -> FEELValue {
        let elements: [FEELValue]
        switch value {
        case .list(let list): elements = list
        case .null: return .null
        default: elements = [value]
        }
        let position = index > 0 ? index - 1 : elements.count + index
        // Only a list's own length bounds the position; an index beyond it adds up to something negative or too large.
        guard index != 0, position >= 0, position < elements.count else {
            return self.null("The index \(index) is outside the list's \(elements.count) elements")
        }
        return elements[position]
    }

    mutating func filter(_ value: FEELValue, _ condition: Operation) throws(FEELEvaluationError) -> FEELValue {
        let elements: [FEELValue]
        switch value {
        case .list(let list): elements = list
        case .null: return .null
        default: elements = [value]
        }
        let slot = self.slots.count
        self.slots.append(elements.first ?? .null)
        defer { self.slots.removeLast(self.slots.count - slot) }
        var results: [FEELValue] = []
        if elements.isEmpty {
            if case .number = try condition.evaluate(&self) { return .null }
            return .list([])
        }
        for index in elements.indices {
            try self.step()
            self.slots[slot] = elements[index]
            switch try condition.evaluate(&self) {
            case .boolean(true): results.append(elements[index])
            case .number(let number) where index == 0:
                return number.truncatedInt.map { self.element($0, of: value) } ?? .null
            default: continue
            }
        }
        return try self.produce(results)
    }
}
