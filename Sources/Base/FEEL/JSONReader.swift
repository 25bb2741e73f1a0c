import JSON

/// Reads JSON (RFC 8259) into FEEL values.
///
/// Only strings are left to `JSONParser`, whose grammar would change the values of deployed expressions: here a
/// repeated key replaces the earlier value, numbers such as `007` count, and a limit of the evaluator that is reached
/// before a syntax error is an error, not null.
struct JSONReader {
    private let bytes: [UInt8]
    private var position = 0

    init(_ text: String) {
        self.bytes = Array(text.utf8)
    }

    /// The value of the whole text, or nil if it is not JSON.
    mutating func read(_ evaluator: inout Evaluator) throws(FEELEvaluationError) -> FEELValue? {
        guard let value = try self.value(&evaluator, depth: 0) else { return nil }
        self.skipBlanks()
        return self.position == self.bytes.count ? value : nil
    }

    private var next: UInt8? { self.position < self.bytes.count ? self.bytes[self.position] : nil }

    private mutating func skipBlanks() {
        while let byte = self.next, [0x20, 0x09, 0x0A, 0x0D].contains(byte) { self.position += 1 }
    }

    private mutating func skip(_ byte: UInt8) -> Bool {
        self.skipBlanks()
        guard self.next == byte else { return false }
        self.position += 1
        return true
    }

    private mutating func skip(word: String) -> Bool {
        guard self.bytes[self.position...].starts(with: word.utf8) else { return false }
        self.position += word.utf8.count
        return true
    }

    private mutating func value(_ evaluator: inout Evaluator, depth: Int) throws(FEELEvaluationError) -> FEELValue? {
        try evaluator.step()
        if depth > evaluator.environment.depthLimit { throw .depthLimitExceeded(evaluator.environment.depthLimit) }
        self.skipBlanks()
        switch self.next {
        case 0x7B: return try self.object(&evaluator, depth: depth + 1)
        case 0x5B: return try self.array(&evaluator, depth: depth + 1)
        case 0x22: return try self.string(&evaluator).map(FEELValue.string)
        case 0x74: return self.skip(word: "true") ? .boolean(true) : nil
        case 0x66: return self.skip(word: "false") ? .boolean(false) : nil
        case 0x6E: return self.skip(word: "null") ? .null : nil
        default: return self.number()
        }
    }

    private mutating func number() -> FEELValue? {
        let start = self.position
        while let byte = self.next, 0x30...0x39 ~= byte || [0x2B, 0x2D, 0x2E, 0x45, 0x65].contains(byte) {
            self.position += 1
        }
        guard self.position > start, self.bytes[start] != 0x2E else { return nil }
        return Decimal(utf8: self.bytes[start..<self.position]).map(FEELValue.number)
    }

    private mutating func array(_ evaluator: inout Evaluator, depth: Int) throws(FEELEvaluationError) -> FEELValue? {
        self.position += 1
        var elements: [FEELValue] = []
        if self.skip(0x5D) { return .list([]) }
        repeat {
            guard let element = try self.value(&evaluator, depth: depth) else { return nil }
            elements.append(element)
        } while self.skip(0x2C)
        return self.skip(0x5D) ? try evaluator.produce(elements) : nil
    }

    private mutating func object(_ evaluator: inout Evaluator, depth: Int) throws(FEELEvaluationError) -> FEELValue? {
        self.position += 1
        var context = FEELContext()
        if self.skip(0x7D) { return .context(context) }
        repeat {
            self.skipBlanks()
            guard let key = try self.string(&evaluator), self.skip(0x3A),
                let value = try self.value(&evaluator, depth: depth)
            else { return nil }
            context[key] = value
        } while self.skip(0x2C)
        return self.skip(0x7D) ? .context(context) : nil
    }

    private mutating func string(_ evaluator: inout Evaluator) throws(FEELEvaluationError) -> String? {
        guard let text = JSONParser.string(in: self.bytes, at: &self.position) else { return nil }
        try evaluator.produce(bytes: text.utf8.count)
        return text
    }
}
