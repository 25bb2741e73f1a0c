import Basics
import RaftCore
import Records
import ReplicaCore
import StateMachine

/// A report on the sender's state of a group.
struct StateReportNotice: PeerRequest {
    typealias Answer = PeerReceipt
    static let kind: UInt8 = 7

    let group: GroupID
    let report: StateReport

    func write(to writer: inout ByteWriter) { report.write(to: &writer) }
}

extension StateReportNotice {
    init(from reader: inout ByteReader, group: GroupID) throws {
        self.init(group: group, report: try StateReport(from: &reader))
    }
}

extension StateReport {
    fileprivate func write(to writer: inout ByteWriter) {
        writer.write(index)
        switch finding {
        case .inapplicable: writer.write(UInt8(0))
        case .digest(let digest):
            writer.write(UInt8(1))
            digest.write(to: &writer)
        case .supports(let level):
            writer.write(UInt8(2))
            level.write(to: &writer)
        }
    }

    fileprivate init(from reader: inout ByteReader) throws {
        let index = try reader.logIndex()
        switch try reader.byte() {
        case 0: self.init(index: index, finding: .inapplicable)
        case 1: self.init(index: index, finding: .digest(try StateDigest(from: &reader)))
        case 2: self.init(index: index, finding: .supports(try FeatureLevel(from: &reader)))
        case let other: throw DecodingFailure("Unknown kind of report: \(other)")
        }
    }
}
