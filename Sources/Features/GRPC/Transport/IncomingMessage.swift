import Basics
import HTTPAPI

/// The single message of a request, as it is received, within the server's limits on size and memory.
struct IncomingMessage {
    static let encodings = ["gzip", "deflate"]

    private let limit: Int
    /// Counts the message for as long as its call lasts.
    private let budget: BodyBudget.Share
    private var framing: MessageFraming

    /// - Parameter encoding: the header `grpc-encoding`.
    init(limit: Int, encoding: String?, budget: BodyBudget.Share) {
        self.limit = limit
        self.budget = budget
        self.framing = MessageFraming(limit: limit, allowsCompression: encoding.map(Self.encodings.contains) ?? false)
    }

    mutating func append(_ part: [UInt8]) throws(CallError) {
        do {
            try self.framing.append(part[...])
        } catch {
            throw self.refusal(error)
        }
        guard self.budget.resize(to: self.framing.bytes.count) else { throw CallError(Problem.noRoomForBody) }
    }

    /// The bytes to decode, once the request has ended.
    func content(for call: GRPCCall) async throws(CallError) -> [UInt8] {
        guard self.framing.isComplete else { throw self.refusal(.notOneMessage) }
        let small = min(self.limit, BodyBudget.freeBytes)
        if let content = try self.content(upTo: small) { return content }
        // Decoding takes several times a message's size, so large ones from unauthenticated clients are refused before
        // that.
        if call.stream.isStranger { try await call.authenticate() }
        guard let content = try self.content(upTo: self.limit) else { throw self.refusal(.tooLarge) }
        guard self.budget.resize(to: content.count + (self.framing.isCompressed ? self.framing.bytes.count : 0)) else {
            throw CallError(Problem.noRoomForBody)
        }
        return content
    }

    /// Nil if it has more bytes than that.
    private func content(upTo limit: Int) throws(CallError) -> [UInt8]? {
        guard self.framing.isCompressed else { return self.framing.bytes.count <= limit ? self.framing.bytes : nil }
        let damage = CallError(.internalError, "The compressed message is damaged or incomplete")
        var input = self.framing.bytes[...]
        let (content, status) = ZlibStream(.gzipOrZlib).step(&input, limit: limit + 1)
        guard content.count <= limit else { return nil }
        guard status == .ended, input.isEmpty else { throw damage }
        // A copy without the spare capacity, which the memory budget does not count.
        return content.withUnsafeBufferPointer { Array($0) }
    }

    private func refusal(_ fault: MessageFraming.Fault) -> CallError {
        switch fault {
        case .unsupportedCompression:
            let message = "The message's compression is not supported. Use gzip or deflate, or turn compression off"
            return CallError(.unimplemented, message)
        case .tooLarge: return CallError(Problem.tooLarge(limit: self.limit))
        case .notOneMessage: return CallError(.internalError, "A request must consist of exactly one complete message")
        }
    }
}
