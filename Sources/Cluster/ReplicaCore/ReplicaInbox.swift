import RaftCore
import StateMachine

/// A replica's queue of inputs. Bounded, so that a replica stalled by its disk cannot exhaust the memory.
package struct ReplicaInbox: Sendable {
    /// The limits for waiting requests and messages, in number and in bytes.
    package static let inputLimit = 16_384
    package static let byteLimit = 64 << 20

    package private(set) var inputs: [ReplicaInput] = []
    private var byteCount = 0

    package init() {}

    /// - Returns: false if the inbox is full. Only requests and peer messages are refused: the client is notified, and
    ///   the peer retries. The node's own inputs are few, and always accepted.
    package mutating func append(_ input: ReplicaInput) -> Bool {
        let bytes: Int
        switch input {
        case .submitted(let request): bytes = request.request.command.content.byteCount
        case .received(let message): bytes = Self.bytes(of: message)
        default:
            inputs.append(input)
            return true
        }
        guard inputs.count < Self.inputLimit, inputs.isEmpty || byteCount + bytes <= Self.byteLimit else {
            return false
        }
        byteCount += bytes
        inputs.append(input)
        return true
    }

    private static func bytes(of message: RaftMessage) -> Int {
        guard case .appendRequest(let request) = message.body else { return 0 }
        return request.entries.reduce(0) { $0 + $1.payload.count }
    }

    package mutating func takeAll() -> [ReplicaInput] {
        byteCount = 0
        defer { inputs.removeAll(keepingCapacity: inputs.count < 4_096) }
        return inputs
    }
}
