/// Instances that wait with a large variable each, to make a state of some size quickly.
struct Ballast {
    /// Bytes of text in each instance.
    private static let variableBytes = 64 << 10
    private static let clients = 8

    let megabytes: Int

    /// - Returns: how many instances that took.
    func create(_ model: Model, at endpoints: [Endpoint]) throws -> Int {
        let count = max(1, self.megabytes * 1_000_000 / Self.variableBytes)
        _ = try Creation(count: count, clients: Self.clients).run(endpoints, body: self.body(model))
        return count
    }

    /// Text that does not shrink much, the same in each run.
    private func body(_ model: Model) -> String {
        var state: UInt64 = 0x9E37_79B9_7F4A_7C15
        var text: [UInt8] = []
        text.reserveCapacity(Self.variableBytes)
        let digits = Array("0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_".utf8)
        while text.count < Self.variableBytes {
            state ^= state << 13
            state ^= state >> 7
            state ^= state << 17
            text.append(digits[Int(state >> 58)])
        }
        let variable = String(decoding: text, as: UTF8.self)
        return "{\"processDefinitionId\":\"\(model.processID)\",\"variables\":{\"text\":\"\(variable)\"}}"
    }
}
