import Basics

/// What carries an `Exchange`: an HTTP/1 connection, or a stream of HTTP/2.
protocol ExchangeCarrier: AnyObject {
    /// False while the client lags behind.
    var isWritable: Bool { get }

    func sendContinue()
    /// The exchange may no longer be full.
    func readOn()
    /// Calls `answer` when a client that is still sending can be answered.
    func prepareEarlyAnswer(_ answer: @escaping () -> Void)
    func respond(status: Int, headers: HeaderList, body: ResponseBody)
    /// - Parameter completion: says whether the client has taken the bytes.
    func write(_ bytes: [UInt8], completion: ((Bool) -> Void)?)
    /// Ends the response before it is complete, in a way that the client notices.
    func cutOff()
    /// The exchange's last call.
    ///
    /// - Parameter isAnswered: whether the whole response has been passed to the carrier.
    func exchangeEnded(isAnswered: Bool)
}

/// What follows the head of a response.
enum ResponseBody {
    /// - Parameter share: the memory reservation, which is held until the bytes are written.
    case whole([UInt8], share: BodyBudget.Share?)
    /// Writes follow, up to `Content-Length`.
    case pieces
    /// The length is unknown. Writes follow, unless only the head was asked for.
    case feed(isSent: Bool)

    var bytes: [UInt8] { if case .whole(let bytes, _) = self { bytes } else { [] } }

    var completion: ((Bool) -> Void)? {
        guard case .whole(_, let share?) = self else { return nil }
        return { _ in withExtendedLifetime(share) {} }
    }

    var isEmpty: Bool {
        switch self {
        case .whole(let bytes, _): bytes.isEmpty
        case .pieces: false
        case .feed(let isSent): !isSent
        }
    }
}
