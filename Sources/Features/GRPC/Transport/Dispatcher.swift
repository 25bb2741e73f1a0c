import HTTPAPI
import NIOCore

/// Carries gRPC over the API's own HTTP/2 connections, so that its certificate and its limits apply.
struct Dispatcher: StreamProtocol {
    /// By path.
    private let methods: [String: GRPCMethod]
    /// A worker has up to two calls open for each job type, and all of them share one connection.
    let streamCount = 2_000

    /// - Parameter services: the methods of each service, both by name.
    init(services: [String: [String: GRPCMethod]]) {
        let paths = services.flatMap { service, methods in methods.map { ("/\(service)/\($0.key)", $0.value) } }
        self.methods = Dictionary(uniqueKeysWithValues: paths)
    }

    func accept(_ connection: any Channel) -> (handler: any ChannelHandler, initializer: StreamInitializer) {
        // It fails only if the connection has closed already.
        try? connection.pipeline.syncOperations.addHandler(SharedFlush())
        let (windows, methods) = (JobWindows(on: connection.eventLoop), self.methods)
        let initializer: StreamInitializer = { channel, stream in
            try channel.pipeline.syncOperations.addHandler(CallHandler(stream, windows: windows, methods: methods))
        }
        return (ConnectionWatch(onLoss: windows.giveBackAll), initializer)
    }
}
