import Basics
import Gateway
import Node
import Objects
import Records
import StateMachine

/// A request about chunks between nodes. Their bytes go over the bulk stream.
enum ChunkRequest: Hashable, PeerRequest {
    /// Fetch this from the sender. Responds once it is durable.
    case hold(ChunkName, upload: Key)
    /// Returns the chunks of which the receiver has no intact copy, as far as it knows.
    case lacking([ChunkName])
    /// There may be something to fetch or to collect.
    case round
    /// The receiver is to leave the cluster. Fails while it has chunks that a holder lacks.
    case handOver

    typealias Answer = Result<[ChunkName], BlobFailure>
    static let kind: UInt8 = 90

    func write(to writer: inout ByteWriter) {
        switch self {
        case .hold(let chunk, let upload):
            writer.write(UInt8(0))
            writer.write(chunk.description)
            writer.write(upload)
        case .lacking(let chunks):
            writer.write(UInt8(1))
            writer.write(ChunkName.joined(chunks))
        case .round: writer.write(UInt8(2))
        case .handOver: writer.write(UInt8(3))
        }
    }

    init(from reader: inout ByteReader, group: GroupID) throws {
        switch try reader.byte() {
        case 0:
            guard let chunk = ChunkName(try reader.string()) else {
                throw DecodingFailure("Expected the name of a chunk, but got other text")
            }
            self = .hold(chunk, upload: try reader.key())
        case 1: self = .lacking(ChunkName.list(try reader.string()))
        case 2: self = .round
        case 3: self = .handOver
        case let other: throw DecodingFailure("Expected a request about chunks of kind 0 to 3, but got \(other)")
        }
    }

    func write(answer: Answer, to writer: inout ByteWriter) {
        PeerProtocol.writeVersion(to: &writer)
        let (kind, text): (UInt8, String) =
            switch answer {
            case .success(let chunks): (0, ChunkName.joined(chunks))
            case .failure(.diskFull(let reason)): (1, reason)
            case .failure(let other): (2, other.description)
            }
        writer.write(kind)
        writer.write(text)
    }

    func answer(from reader: inout ByteReader) throws -> Answer {
        try PeerProtocol.checkVersion(of: "an answer", &reader)
        let (kind, text) = (try reader.byte(), try reader.string())
        return kind == 0 ? .success(ChunkName.list(text)) : .failure(kind == 1 ? .diskFull(text) : .unavailable(text))
    }
}

extension BlobFailure {
    init(_ error: any Error) {
        self = error as? BlobFailure ?? .unavailable((error as? QueryError)?.reason ?? "\(error)")
    }

    /// Of a command that has not succeeded.
    init(_ outcome: RequestOutcome) {
        switch outcome {
        case .refused(let reason), .unknown(let reason, _): self = .unavailable(reason)
        case .answered(.rejected(let rejection)): self = .unavailable(rejection.reason)
        default: self = .unavailable("The cluster gave an unexpected answer: \(outcome)")
        }
    }
}
