import GRPCGateway
import Protobuf

@testable import ClusterTransport

/// The reader of Protocol Buffers, with the messages that clients and other nodes send.
extension FuzzTarget {
    static let protobufTargets = [messages]

    private static let types: [any ProtobufMessage.Type] = [
        WireEnvelope.self, WireSnapshot.self, ZeebeActivateJobsRequest.self, ZeebeAwaitRequest.self,
        ZeebeCompleteJobRequest.self, ZeebeDeployRequest.self, ZeebeModifyRequest.self,
    ]

    /// The first byte chooses the type of message.
    private static let messages = FuzzTarget(
        name: "protobuf",
        what: "messages of gRPC and of the cluster transport",
        bytesLimit: 1_024,
        seeds: {
            let bodies: [[UInt8]] = [
                [8, 0xAC, 2, 18, 2, 0xC3, 0xBC, 24, 1],
                [10, 6, 10, 1, 97, 18, 1, 98],
                [26, 6, 18, 4, 34, 2, 10, 0],
                // Unknown fields: of 64 bits, of 32 bits, and a group.
                [121, 1, 2, 3, 4, 5, 6, 7, 8, 117, 1, 2, 3, 4, 107, 8, 1, 108],
            ]
            return types.indices.flatMap { type in bodies.map { [UInt8(type)] + $0 } }
        },
        run: { input in
            let type = types[Int(input.first ?? 0) % types.count]
            guard let written = try? type.init(serialized: Array(input.dropFirst())).serialized() else { return nil }
            guard let again = try? type.init(serialized: written) else { return "a message that cannot be read again" }
            return again.serialized() == written && !again.hasUnknownFields ? nil : "another message when read again"
        }
    )
}
