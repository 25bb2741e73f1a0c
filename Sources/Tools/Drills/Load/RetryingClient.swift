import JSON
import ProcessKit

/// Sends requests as official clients do. A 503 means not executed, and is retried on another node. After a 504 or a
/// lost connection the outcome is unknown, and only a request with an idempotency key may be retried.
struct RetryingClient {
    enum Outcome {
        case answered(HTTPReply, Acknowledgement)
        /// Certainly not executed, and the drill is over.
        case notExecuted
        /// Possibly executed.
        case unknown
    }

    let addresses: AddressBook
    let stopwatch: Stopwatch
    let ledger: Ledger
    /// The node asked first.
    private var node: Int
    private let stays: Bool
    private var connection: HTTPConnection?
    private let timeoutSeconds: Double

    /// - Parameters:
    ///   - node: the index of the first address to try.
    ///   - stays: whether to return to that node after another one has served a retry.
    init(
        addresses: AddressBook,
        node: Int,
        stays: Bool = true,
        timeoutSeconds: Double = 5,
        stopwatch: Stopwatch,
        ledger: Ledger
    ) {
        self.addresses = addresses
        self.node = node
        self.home = node
        self.stays = stays
        self.timeoutSeconds = timeoutSeconds
        self.stopwatch = stopwatch
        self.ledger = ledger
    }

    private let home: Int

    /// Sends a request once to the current node.
    mutating func attempt(_ request: HTTPRequest) throws(HTTPFailure) -> (HTTPReply, Acknowledgement) {
        let address = self.addresses[self.node]
        if self.connection?.address != address {
            self.connection = HTTPConnection(address, timeoutSeconds: self.timeoutSeconds)
        }
        guard let connection = self.connection else { throw .notConnected("no address") }
        let sent = self.stopwatch.seconds
        let reply = try connection.send(request)
        return (reply, Acknowledgement(sent: sent, answered: self.stopwatch.seconds, server: address.description))
    }

    mutating func moveOn() {
        self.node += 1
        self.connection = nil
    }

    /// Retries a request until it gets a definite response, or until `isOver`.
    mutating func settle(_ request: HTTPRequest, isOver: () -> Bool) -> Outcome {
        var isUnknown = false
        var round = 0
        while true {
            do throws(HTTPFailure) {
                let (reply, acknowledgement) = try self.attempt(request)
                switch reply.status {
                case 503, 429: self.ledger.repeated("\(reply.status)")
                case 504 where reply.json.text("processInstanceKey").isEmpty:
                    self.ledger.repeated("504")
                    isUnknown = true
                default:
                    if self.stays, self.node != self.home, round > 0 { self.goHome() }
                    return .answered(reply, acknowledgement)
                }
            } catch {
                switch error {
                case .notConnected: self.ledger.repeated("not connected")
                case .noAnswer:
                    self.ledger.repeated("connection lost")
                    isUnknown = true
                }
            }
            if isUnknown, request.idempotencyKey == nil { return .unknown }
            if isOver() { return isUnknown ? .unknown : .notExecuted }
            self.moveOn()
            round += 1
            // Tries each node once without a pause, and then backs off a little.
            if round >= self.addresses.count { MonotonicClock.sleep(seconds: 0.005) }
        }
    }

    private mutating func goHome() {
        self.node = self.home
        self.connection = nil
    }
}
