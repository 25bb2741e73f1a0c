package import Basics
import ClusterTransport

/// Answers one kind of `PeerRequest`. Its closures get the request and the sender.
package struct PeerHandler: Sendable {
    /// Thrown in place of an answer, it tells the sender that the request was certainly not executed.
    package struct Refusal: Error {
        package init() {}
    }

    let kind: UInt8
    /// Throws for a request that cannot be decoded.
    let handle: @Sendable (IncomingRequest) throws -> Void
}

extension PeerHandler {
    /// Answers in a task of its own. Any error counts as a `Refusal`.
    ///
    /// - Parameter onArrival: runs before, on the transport's thread, and so in the order of the requests.
    package init<Request: PeerRequest>(
        _ type: Request.Type,
        onArrival: (@Sendable (Request, NodeID) -> Void)? = nil,
        answer: @escaping @Sendable (Request, NodeID) async throws -> Request.Answer
    ) {
        self.init(kind: Request.kind) { incoming in
            let request = try Request(decoding: incoming.payload)
            onArrival?(request, incoming.peer)
            Task {
                do {
                    incoming.reply(request.encoded(answer: try await answer(request, incoming.peer)))
                } catch {
                    incoming.refuse()
                }
            }
        }
    }

    /// Answers on the transport's thread, which must not be kept waiting. Any error counts as a `Refusal`.
    package static func atOnce<Request: PeerRequest>(
        _ type: Request.Type,
        answer: @escaping @Sendable (Request, NodeID) throws -> Request.Answer
    ) -> PeerHandler {
        PeerHandler(kind: Request.kind) { incoming in
            let request = try Request(decoding: incoming.payload)
            do {
                incoming.reply(request.encoded(answer: try answer(request, incoming.peer)))
            } catch {
                incoming.refuse()
            }
        }
    }
}
