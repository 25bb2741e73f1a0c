package import NIOCore
package import HTTPMessages

/// A protocol other than REST on the streams of HTTP/2, such as gRPC. It has a port of its own, and shares the API's
/// certificate and its limits on connections and memory.
package protocol StreamProtocol: Sendable {
    /// Adds the handlers of a new stream.
    typealias StreamInitializer = @Sendable (_ channel: any Channel, _ stream: ProtocolStream) throws -> Void

    /// Streams open at once in one connection.
    var streamCount: Int { get }

    /// Called on the event loop of a new connection.
    ///
    /// - Returns: a handler for the frames of the connection itself, and an initializer for each stream.
    func accept(_ connection: any Channel) -> (handler: any ChannelHandler, initializer: StreamInitializer)
}

/// One stream of a `StreamProtocol`. It acts by calling the API's routes, so that authentication, permissions, quotas
/// and the audit log apply as they do over REST.
package struct ProtocolStream: Sendable {
    let responder: APIResponder
    let client: ClientPresence
    let ended: EventLoopPromise<Void>

    package var backend: Backend { self.responder.backend }
    package var peer: Peer { self.client.peer }

    /// Whether the server has a login, and the connection has not shown valid credentials yet.
    package var isStranger: Bool { self.backend.gate != nil && !self.peer.isKnown }

    package func roomForRequest() -> BodyBudget.Share { .init(of: self.backend.budgets.forRequests(of: self.peer)) }
    package func roomForAnswer() -> BodyBudget.Share { .init(of: self.backend.budgets.forAnswers(to: self.peer)) }

    /// Starts the stream's one task, which runs on its event loop.
    package func start(_ work: @escaping @Sendable () async -> Void) {
        let executor = LoopExecutor(self.ended.futureResult.eventLoop)
        let task = Task.immediate(executorPreference: executor) {
            await work()
            withExtendedLifetime(executor) {}
        }
        self.client.working(task)
    }

    /// Cancels the task's current or future wait, because the client has disconnected or the server is shutting down.
    package func stopWaiting() { self.client.left() }

    /// Call it when the stream is closed and its task has ended.
    package func end() {
        self.client.working(nil)
        self.ended.succeed()
    }

    /// Handles a request as if it had arrived over HTTP.
    package func respond(to head: RequestHead, body: [UInt8]) async -> Response {
        let target = self.responder.target(of: head)
        let request = Request(
            method: head.method,
            target: target,
            headers: head.headers,
            content: IncomingBody(body),
            refusal: body.count > target.bodyLimit ? .tooLarge(limit: target.bodyLimit) : nil
        )
        self.client.permit.set(isWorking: true)
        defer { self.client.permit.set(isWorking: false) }
        return await self.responder.respond(to: request, from: self.client)
    }

    /// Runs a long wait outside of a route.
    package func waiting(_ body: () async -> Void) async throws(Problem) {
        guard let wait = self.client.permit.beginWait() else { throw .tooManyWaits }
        self.client.permit.set(isWorking: true)
        await self.client.whilePresent(body)
        self.client.permit.set(isWorking: false)
        withExtendedLifetime(wait) {}
    }
}
