package import Basics
import ClusterTransport

extension ClusterLink {
    /// - Throws: `TransportError`, or why the answer cannot be read.
    package func ask<Request: PeerRequest>(_ request: Request, of peer: NodeID, timeout: Duration) async throws
        -> Request.Answer
    {
        try request.answer(decoding: await self.request(request.encoded(), to: peer, timeout: timeout))
    }

    /// Asks the peers at the same time.
    ///
    /// - Parameter onAnswer: gets each answer as it arrives, so that a silent peer delays nothing.
    /// - Returns: the answers of those that have given one.
    @discardableResult
    package func askAll<Request: PeerRequest>(
        _ request: Request,
        of peers: some Sequence<NodeID>,
        timeout: Duration,
        onAnswer: (NodeID, Request.Answer) -> Void = { _, _ in }
    ) async -> [NodeID: Request.Answer] {
        let payload = request.encoded()
        return await withTaskGroup(of: (NodeID, Request.Answer)?.self) { tasks in
            for peer in peers {
                tasks.addTask {
                    try? (peer, request.answer(decoding: await self.request(payload, to: peer, timeout: timeout)))
                }
            }
            var answers: [NodeID: Request.Answer] = [:]
            for await case let (peer, answer)? in tasks {
                answers[peer] = answer
                onAnswer(peer, answer)
            }
            return answers
        }
    }

    /// Sends a request without waiting, and ignores what becomes of it.
    package func tell(_ request: some PeerRequest, to peers: some Sequence<NodeID>, timeout: Duration) {
        let payload = request.encoded()
        for peer in peers { ask(payload, of: peer, timeout: timeout, as: RequestTicket()) { _ in } }
    }
}
