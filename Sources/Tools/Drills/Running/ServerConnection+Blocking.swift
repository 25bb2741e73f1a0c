import CommandLineClient
import Dispatch
import JSON
import ProcessKit
import Synchronization

/// A drill's threads reach a running cluster through the command line's client, with its TLS, login and tenant.
extension ServerConnection {
    /// An address whose requests go to this node alone.
    func route(to node: ServerAddress) -> HTTPAddress {
        let connection = self.pinned(to: node)
        let plain = node.base.replacing("https://", with: "http://")
        var address = HTTPAddress(url: plain) ?? HTTPAddress(host: node.base, port: 0)
        address.carrier = HTTPCarrier(url: node.base) { request, seconds throws(HTTPFailure) in
            try connection.carry(request, seconds: seconds)
        }
        return address
    }

    private func carry(_ request: HTTPRequest, seconds: Double) throws(HTTPFailure) -> HTTPReply {
        let root = request.path.hasPrefix(APIRequest.standardRoot) ? APIRequest.standardRoot : ""
        let own = APIRequest(
            method: APIRequest.Method(rawValue: request.method) ?? .post,
            root: root,
            path: String(request.path.dropFirst(root.count)),
            body: self.body(of: request),
            idempotencyKey: request.idempotencyKey,
            timeout: .seconds(seconds),
            subject: request.path
        )
        do {
            let response = try blocking { try await self.exchange(own) }
            return HTTPReply(status: response.status, body: response.body)
        } catch let failure as ClientFailure {
            throw failure.code == .unavailable ? .notConnected(failure.message) : .noAnswer(failure.message)
        } catch {
            throw .noAnswer("\(error)")
        }
    }

    private func body(of request: HTTPRequest) -> APIRequest.Body {
        guard request.files.isEmpty else {
            let files = request.files.map { MultipartForm.File(name: $0.name, content: $0.content) }
            return .multipart(MultipartForm(files: files, tenantID: self.tenant))
        }
        return (try? JSONParser.parse(request.body)).map { .json($0) } ?? .none
    }
}

/// Waits for asynchronous work. Only for threads of the drill's own.
func blocking<Value: Sendable>(_ work: @escaping @Sendable () async throws -> Value) throws -> Value {
    let outcome = Mutex<Result<Value, any Error>>(.failure(CancellationError()))
    let isDone = DispatchSemaphore(value: 0)
    Task {
        do {
            let value = try await work()
            outcome.withLock { $0 = .success(value) }
        } catch {
            outcome.withLock { $0 = .failure(error) }
        }
        isDone.signal()
    }
    isDone.wait()
    return try outcome.withLock { $0 }.get()
}
