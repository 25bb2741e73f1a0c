import Compression
import GRPCCore
import HTTPAPI
import NIOCore

/// The single message of a request, as it is received. Its prefix is a compression flag and a big-endian 32-bit length.
struct IncomingMessage {
    static let encodings = ["gzip", "deflate"]
    private static let prefixBytes = 5

    /// The header `grpc-encoding`.
    var encoding: String?
    private let limit: Int
    /// Counts the message for as long as its call lasts.
    private let budget: BodyBudget.Share
    private var bytes: [UInt8] = []
    private var isCompressed = false

    init(limit: Int, budget: BodyBudget.Share) {
        self.limit = limit
        self.budget = budget
    }

    private var length: Int? {
        self.bytes.count < Self.prefixBytes ? nil : self.bytes[1..<Self.prefixBytes].reduce(0) { $0 << 8 | Int($1) }
    }

    /// Refuses a message that is too large as soon as its prefix has come.
    mutating func append(_ part: ByteBuffer) throws(RPCError) {
        part.withUnsafeReadableBytes { self.bytes.append(contentsOf: $0) }
        guard let length else { return }
        self.isCompressed = self.bytes[0] != 0
        guard !self.isCompressed || Self.encodings.contains(self.encoding ?? "") else {
            let message = "The message's compression is not supported. Use gzip or deflate, or turn compression off"
            throw RPCError(code: .unimplemented, message: message)
        }
        guard length <= self.limit else { throw RPCError(Problem.tooLarge(limit: self.limit)) }
        guard self.bytes.count <= Self.prefixBytes + length else { throw Self.notOneMessage }
        guard self.budget.resize(to: self.bytes.count) else { throw RPCError(Problem.noRoomForBody) }
    }

    /// Hands the message over once the request has ended.
    mutating func take() throws(RPCError) -> IncomingMessage {
        guard self.length == self.bytes.count - Self.prefixBytes else { throw Self.notOneMessage }
        self.bytes.removeFirst(Self.prefixBytes)
        defer { self.bytes = [] }
        return self
    }

    mutating func discard() {
        self.bytes = []
        _ = self.budget.resize(to: 0)
    }

    /// The bytes to decode, of a message that has been taken.
    func content(for call: GRPCCall) async throws(RPCError) -> [UInt8] {
        let small = min(self.limit, BodyBudget.freeBytes)
        if let content = try self.content(upTo: small) { return content }
        // Decoding takes several times a message's size, so large ones from unauthenticated clients are refused before
        // that.
        if call.stream.isStranger { try await call.authenticate() }
        guard let content = try self.content(upTo: self.limit) else {
            throw RPCError(Problem.tooLarge(limit: self.limit))
        }
        guard self.budget.resize(to: content.count + (self.isCompressed ? self.bytes.count : 0)) else {
            throw RPCError(Problem.noRoomForBody)
        }
        return content
    }

    /// Nil if it has more bytes than that.
    private func content(upTo limit: Int) throws(RPCError) -> [UInt8]? {
        guard self.isCompressed else { return self.bytes.count <= limit ? self.bytes : nil }
        let damage = RPCError(code: .internalError, message: "The compressed message is damaged or incomplete")
        var input = self.bytes[...]
        let (content, status) = ZlibStream(.gzipOrZlib).step(&input, limit: limit + 1)
        guard content.count <= limit else { return nil }
        guard status == .ended, input.isEmpty else { throw damage }
        // A copy without the spare capacity, which the memory budget does not count.
        return content.withUnsafeBufferPointer { Array($0) }
    }

    private static var notOneMessage: RPCError {
        RPCError(code: .internalError, message: "A request must consist of exactly one complete message")
    }
}
