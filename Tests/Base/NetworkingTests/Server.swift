import Foundation
import Testing

@testable import Networking

extension EventLoop {
    func perform<Value: Sendable>(_ work: @escaping @Sendable () -> Value) async -> Value {
        await withCheckedContinuation { continuation in self.execute { continuation.resume(returning: work()) } }
    }

    /// Returns after the loop has polled, and so has handled whatever the kernel had for it.
    func settle() async {
        for _ in 0..<2 {
            await withCheckedContinuation { done in self.execute { self.after(.nanoseconds(1)) { done.resume() } } }
        }
    }
}

/// Hands values from callbacks to one test. `@unchecked Sendable`: only the test takes them, one at a time.
final class Mailbox<Value: Sendable>: @unchecked Sendable {
    private let input: AsyncStream<Value>.Continuation
    private var output: AsyncStream<Value>.Iterator

    init() {
        let (stream, input) = AsyncStream.makeStream(of: Value.self)
        self.input = input
        self.output = stream.makeAsyncIterator()
    }

    func put(_ value: Value) { self.input.yield(value) }

    func next() async throws -> Value { try #require(await self.output.next()) }
}

/// The server's side of a connection. `@unchecked Sendable`: the stream and the bytes are used on the loop only.
final class Accepted: ByteStreamDelegate, @unchecked Sendable {
    enum Event: Hashable {
        case secured
        case inputEnded(isClean: Bool)
        case writable
        case written(Bool)
        case closed
    }

    let events = Mailbox<Event>()
    let loop: EventLoop
    private let stream: ByteStream
    private var bytes: [UInt8] = []

    init(_ stream: ByteStream) {
        self.stream = stream
        self.loop = stream.loop
        stream.delegate = self
    }

    var input: [UInt8] { get async { await self.loop.perform { self.bytes } } }

    @discardableResult
    func with<Value: Sendable>(_ body: @escaping @Sendable (ByteStream) -> Value) async -> Value {
        await self.loop.perform { body(self.stream) }
    }

    /// The completion becomes an event.
    func write(_ bytes: [UInt8]) async { await self.with { $0.write(bytes) { self.events.put(.written($0)) } } }

    func expect(_ expected: Event..., sourceLocation: SourceLocation = #_sourceLocation) async throws {
        for event in expected { try #require(await self.events.next() == event, sourceLocation: sourceLocation) }
    }

    func received(_ bytes: UnsafeRawBufferPointer) { self.bytes += bytes }
    func secured() { self.events.put(.secured) }
    func inputEnded(isClean: Bool) { self.events.put(.inputEnded(isClean: isClean)) }
    func becameWritable() { self.events.put(.writable) }
    func closed() { self.events.put(.closed) }
}

/// A listener on a free loopback port.
struct Server {
    let listener: Listener
    let accepted = Mailbox<Accepted>()
    private let hasTLS: Bool

    init(tls: TLSServerContext? = nil, limit: Int = 8, listener: Listener? = nil) throws {
        self.listener = try listener ?? Listener(host: "127.0.0.1", port: 0)
        self.hasTLS = tls != nil
        self.listener.start(limit: limit) { [accepted] stream in
            if let tls { stream.startTLS(tls) }
            accepted.put(Accepted(stream))
        }
    }

    /// Both ends of a new connection, after the handshake if there is one. The server's end is not reading.
    func connect(_ options: Client.Options = Client.Options()) async throws -> (Client, Accepted) {
        let client = try Client(port: self.listener.port)
        let peer = try await self.accepted.next()
        if self.hasTLS {
            try #require(await client.secure(options))
            try await peer.expect(.secured)
        }
        return (client, peer)
    }
}

/// A self-signed certificate, for servers and clients alike, made with the `openssl` program.
final class Certificate: Sendable {
    private let folder = NSTemporaryDirectory() + "thalweg-networking-" + UUID().uuidString

    var path: String { self.folder + "/certificate.pem" }
    var keyPath: String { self.folder + "/key.pem" }

    init(password: String? = nil) throws {
        try FileManager.default.createDirectory(atPath: self.folder, withIntermediateDirectories: true)
        let process = Process()
        process.executableURL = URL(filePath: "/usr/bin/openssl")
        process.arguments =
            ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-subj", "/CN=localhost"]
            + ["-keyout", self.keyPath, "-out", self.path]
            + (password.map { ["-passout", "pass:\($0)"] } ?? ["-nodes"])
        process.standardError = FileHandle.nullDevice
        try process.run()
        process.waitUntilExit()
        try #require(process.terminationStatus == 0)
    }

    deinit { try? FileManager.default.removeItem(atPath: self.folder) }

    /// For the tests that need no files of their own.
    static let sharedContext = Result { try Certificate().context() }

    func context(requiresClients: Bool = false) throws -> TLSServerContext {
        try TLSServerContext(
            certificate: self.path,
            key: self.keyPath,
            clientAuthorities: requiresClients ? self.path : nil,
            protocols: ["h2", "http/1.1"]
        )
    }
}
