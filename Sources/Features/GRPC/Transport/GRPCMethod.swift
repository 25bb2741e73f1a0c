import SwiftProtobuf

/// A method of a service. It takes one message, and runs in the one task of its call.
struct GRPCMethod: Sendable {
    /// Whether it may wait for long. Other calls need no timer for their deadline, since commands are never abandoned.
    let mayWait: Bool
    private let body: @Sendable ([UInt8], GRPCCall) async throws -> Void

    static func unary<Request: Message, Response: Message>(
        _ handler: @escaping @Sendable (Request, GRPCCall) async throws -> Response,
        mayWait: Bool = false
    ) -> GRPCMethod {
        GRPCMethod(mayWait: mayWait) { bytes, call in
            try await call.writer.reply(try await handler(try Self.decoded(bytes), call))
        }
    }

    /// The handler sends its messages through the call's writer.
    static func streaming<Request: Message>(_ handler: @escaping @Sendable (Request, GRPCCall) async throws -> Void)
        -> GRPCMethod
    {
        GRPCMethod(mayWait: true) { bytes, call in try await handler(try Self.decoded(bytes), call) }
    }

    /// Answers a call whose request is complete.
    func run(_ message: IncomingMessage, of call: GRPCCall) async {
        do {
            try await self.body(try await message.content(for: call), call)
            call.writer.end(.ok)
        } catch let status as GRPCStatus {
            call.writer.end(status)
        } catch {
            call.writer.end(GRPCStatus(code: .internalError, message: "The call failed with an internal error"))
        }
    }

    private static func decoded<Request: Message>(_ bytes: [UInt8]) throws(GRPCStatus) -> Request {
        do {
            return try Request(serializedBytes: bytes)
        } catch {
            throw GRPCStatus(code: .invalidArgument, message: "The request is not a valid message for this method")
        }
    }
}
