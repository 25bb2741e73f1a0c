package import Basics
package import HTTPFraming
package import Networking
package import StateMachine

/// What is spoken on the streams of HTTP/2: REST, or another protocol such as gRPC. Another protocol has a port of its
/// own, and shares the API's certificate and its limits on connections and memory.
package protocol StreamProtocol: Sendable {
    /// Streams open at once in one connection.
    var streamCount: Int { get }

    /// Called on the loop of a new connection.
    func accept(on loop: EventLoop) -> any ProtocolConnection
}

/// One connection of a `StreamProtocol`, confined to its loop. The server pings the client of another protocol than
/// REST, because a machine that dies or is cut off closes nothing.
package protocol ProtocolConnection: AnyObject {
    /// The head of a request has arrived. Whatever is written to streams in one turn of the loop leaves together.
    ///
    /// - Returns: the stream's delegate.
    func open(_ head: RequestHead, on stream: HTTP2Stream, context: ProtocolStream) -> any StreamHandler

    /// The connection has ended, and not because the server is shutting down.
    func lost()
}

package protocol StreamHandler: HTTP2StreamDelegate {
    /// The server is shutting down, and waits for `ProtocolStream.end`.
    func stop()
}

/// The server's side of one stream. Another protocol acts by calling the API's routes, so that authentication,
/// permissions, quotas and the audit log apply as they do over REST.
package struct ProtocolStream: Sendable {
    let responder: APIResponder
    let client: ClientPresence
    let connection: LoopBound<HTTP2Connection>
    package let loop: EventLoop

    package var backend: Backend { self.responder.backend }
    package var peer: Peer { self.client.peer }

    /// Whether the server has a login, and the connection has not shown valid credentials yet.
    package var isStranger: Bool { self.backend.gate != nil && !self.peer.isKnown }

    package func roomForRequest() -> BodyBudget.Share { .init(of: self.backend.budgets.forRequests(of: self.peer)) }
    package func roomForAnswer() -> BodyBudget.Share { .init(of: self.backend.budgets.forAnswers(to: self.peer)) }

    /// Starts the stream's one task, which runs on its loop.
    package func start(_ work: @escaping @Sendable () async -> Void) {
        let task = Task.immediate(executorPreference: self.loop) { await work() }
        self.client.working(task)
    }

    /// Cancels the task's current or future wait, because the client has disconnected or the server is shutting down.
    package func stopWaiting() { self.client.left() }

    /// Call it once, on the loop, when the stream is closed and its task has ended.
    package func end() {
        self.client.working(nil)
        self.connection.value.streamEnded(of: self.client)
    }

    /// Handles a request as if it had arrived over HTTP.
    ///
    /// - Returns: with the response, the result that the route has handed over in place of a body.
    package func respond(to head: RequestHead, body: [UInt8]) async -> (response: Response, result: Answer?) {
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
        self.client.wantResult()
        let response = await self.responder.respond(to: request, from: self.client)
        return (response, self.client.takeResult())
    }

    /// Checks a login outside of a route.
    ///
    /// - Returns: a call without a path or body, which has the caller if the server has a login.
    package func admit(_ headers: HeaderList) async throws -> Call {
        var call = Call(headers: headers, backend: self.backend, client: self.client)
        try call.checkLocalUser()
        call.caller = try await self.backend.gate?.admit(call, to: .login)
        return call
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

extension Call {
    /// Gives a command's result to the client of another protocol, which saves writing it as JSON and reading it again.
    ///
    /// - Returns: the route's response, without a body; nil if the client speaks REST.
    package func handOver(_ result: Answer) -> Response? { self.client.offer(result) ? Response(status: 200) : nil }
}
