import RaftCore
import StateMachine

/// What has arrived for a replica and was not taken yet: bounded, so that a replica that is held up by its disk does
/// not take all memory with it.
package struct ReplicaInbox: Sendable {
    /// Requests and messages that wait, in number and in bytes.
    package static let inputLimit = 16_384
    package static let byteLimit = 64 << 20

    package private(set) var inputs: [ReplicaInput] = []
    private var byteCount = 0

    package init() {}

    /// - Returns: whether there is room. What a client or another node sends may be turned away: the one is told, the
    ///   other sends it again. What the node itself has to say never is, and is little.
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
