import GRPCCore
import HTTPAPI
import NIOCore
import NIOHPACK
import NIOHTTP2
import Synchronization

/// Writes the response of one call. Headers go out with the first message, because clients retry a failed call only if
/// nothing but its status has come.
final class ResponseWriter: ClosableRPCWriterProtocol {
    typealias Element = RPCResponsePart<[UInt8]>
    private typealias Frame = HTTP2Frame.FramePayload

    static let headers: HPACKHeaders = [
        ":status": "200", "content-type": "application/grpc",
        "grpc-accept-encoding": IncomingMessage.encodings.joined(separator: ","),
    ]
    private static let ok = Status(code: .ok, message: "")
    private static let success = HPACKHeaders().ending(with: ResponseWriter.ok)
    /// Replaces UNKNOWN, the library's status for an error that is not an `RPCError`.
    private static let failure = Status(code: .internalError, message: "The call failed with an internal error")

    private let channel: any Channel
    private let stream: ProtocolStream
    private let isStreaming: Bool
    private let isNextLast = Atomic(false)
    private let hasBegun = Atomic(false)
    private let hasEnded = Atomic(false)
    private let waits = Atomic(false)

    init(_ channel: any Channel, _ stream: ProtocolStream, isStreaming: Bool) {
        self.channel = channel
        self.stream = stream
        self.isStreaming = isStreaming
    }

    /// Whether the client has yet to take a message.
    var isWaiting: Bool { self.waits.load(ordering: .relaxed) }

    /// Says that the call succeeds with its next write, so that its status can go with those messages.
    func endWithNextWrite() { self.isNextLast.store(true, ordering: .relaxed) }

    func write(_ element: Element) async throws {
        switch element {
        case .metadata: break
        case .message(let bytes): try await self.send([bytes])
        case .status(let status, _): self.end(status.code == .unknown ? Self.failure : status)
        }
    }

    /// Messages that follow each other are written together.
    func write(contentsOf elements: some Sequence<Element>) async throws {
        var messages: [[UInt8]] = []
        for element in elements {
            if case .message(let bytes) = element {
                messages.append(bytes)
            } else {
                try await self.send(exchange(&messages, with: []))
                try await self.write(element)
            }
        }
        try await self.send(messages)
    }

    /// The status has ended the stream.
    func finish() {}

    func finish(throwing error: any Error) { self.channel.close(promise: nil) }

    /// Does nothing if the status has been written.
    func end(_ status: Status) {
        guard !self.hasEnded.exchange(true, ordering: .relaxed) else { return }
        let fields =
            if !self.hasBegun.load(ordering: .relaxed) {
                Self.headers.ending(with: status)
            } else if status.code == .ok {
                Self.success
            } else {
                HPACKHeaders().ending(with: status)
            }
        self.channel.writeAndFlush(Frame.headers(.init(headers: fields, endStream: true)), promise: nil)
    }

    private func framed(_ messages: [[UInt8]]) -> ByteBuffer {
        var buffer = self.channel.allocator.buffer(capacity: messages.reduce(0) { $0 + 5 + $1.count })
        for bytes in messages {
            buffer.writeInteger(UInt8(0))
            buffer.writeInteger(UInt32(bytes.count))
            buffer.writeBytes(bytes)
        }
        return buffer
    }

    private func write(_ buffer: ByteBuffer, promise: EventLoopPromise<Void>?) {
        if !self.hasBegun.exchange(true, ordering: .relaxed) {
            self.channel.write(Frame.headers(.init(headers: Self.headers)), promise: nil)
        }
        self.channel.write(Frame.data(.init(data: .byteBuffer(buffer))), promise: promise)
    }

    /// Returns when flow control has let the messages through. A small single response is flushed with its status
    /// instead.
    private func send(_ messages: [[UInt8]]) async throws {
        guard !messages.isEmpty else { return }
        let buffer = self.framed(messages)
        guard self.isStreaming || buffer.readableBytes > BodyBudget.freeBytes else {
            return self.write(buffer, promise: nil)
        }
        let isLast = !self.isStreaming || self.isNextLast.load(ordering: .relaxed)
        // It is sent even if the memory budget is exhausted, since a command's result cannot be requested again.
        let budget = self.stream.roomForAnswer()
        _ = budget.resize(to: buffer.readableBytes)
        // A small last message costs no more than an idle stream, which is evicted when the server is full.
        var patience: Scheduled<Void>?
        if !isLast || buffer.readableBytes > BodyBudget.freeBytes {
            let limit = TimeAmount(self.stream.backend.configuration.limits.idleTimeout)
            patience = self.channel.eventLoop.scheduleTask(in: limit) { [channel] in channel.close(promise: nil) }
        }
        self.waits.store(true, ordering: .relaxed)
        defer {
            self.waits.store(false, ordering: .relaxed)
            patience?.cancel()
            withExtendedLifetime(budget) {}
        }
        let written = self.channel.eventLoop.makePromise(of: Void.self)
        self.write(buffer, promise: written)
        if isLast { self.end(Self.ok) } else { self.channel.flush() }
        try await written.futureResult.get()
    }
}

extension HPACKHeaders {
    /// Encoding may triple it, and clients refuse more than 8 KiB of metadata.
    private static let messageBytes = 2_000

    /// These fields and those of a status.
    func ending(with status: Status) -> HPACKHeaders {
        var headers = self
        headers.add(name: "grpc-status", value: String(status.code.rawValue))
        guard !status.message.isEmpty else { return headers }
        let bytes = Array(Problem.shortened(status.message, to: Self.messageBytes).utf8)
        var encoded = ""
        for (position, byte) in bytes.enumerated() {
            let isInnerSpace = byte == 0x20 && position > 0 && position < bytes.count - 1
            if isInnerSpace || (0x21...0x7E).contains(byte) && byte != UInt8(ascii: "%") {
                encoded.unicodeScalars.append(Unicode.Scalar(byte))
            } else {
                encoded += (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
            }
        }
        headers.add(name: "grpc-message", value: encoded, indexing: .nonIndexable)
        return headers
    }
}
