import DrillsModel
import HTTPAPI
import StateMachine

struct DrillLease: APIMessage {
    var seconds: Int64 = 30

    var milliseconds: Int64 { self.seconds * 1_000 }

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("leaseSeconds", &self.seconds, .integer(in: 1...600))
    }
}

struct DrillBeginning: APIMessage {
    var lease = DrillLease()
    var scenario = ""
    var runID = ""
    var username: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        self.lease.fields(&visitor)
        visitor.field("scenario", &self.scenario, .plainName)
        visitor.field("runId", &self.runID, .plainName)
        visitor.optional("username", &self.username, .text)
    }
}

struct BegunDrill: APIMessage {
    var drillKey = Key(0)

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("drillKey", &self.drillKey, .key)
    }
}

struct DrillEnding: APIMessage {
    static let states: [DrillState] = [.passed, .failed, .aborted]

    var state = ""
    var longestPauseMilliseconds: Int64?
    var lost: Int64?
    var doubled: Int64?
    var report: [UInt8] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("state", &self.state, .text.described(as: .words(Self.states.map(\.word))))
        visitor.optional("longestPauseMilliseconds", &self.longestPauseMilliseconds, .integer(from: 0))
        visitor.optional("lost", &self.lost, .integer(from: 0))
        visitor.optional("doubled", &self.doubled, .integer(from: 0))
        visitor.field("report", &self.report, .raw(.variables))
    }
}

struct ListedNodeFault: APIMessage {
    var fault = ""
    var obstacle: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("fault", &self.fault, .text)
        visitor.nullable("obstacle", &self.obstacle, .text)
    }
}

struct FaultInjection: APIMessage {
    var fault = ""
    var nodeID: UInt64 = 0
    var seconds: Int64 = 1

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("fault", &self.fault, .text.described(as: .words(NodeFault.allCases.map(\.rawValue))))
        visitor.field("nodeId", &self.nodeID, .node)
        visitor.defaulted("seconds", &self.seconds, .integer(in: 1...300))
    }
}

/// The alarm that a fault is going to raise, and where it is sent.
struct FaultAlarm: APIMessage {
    var alarmID = ""
    var channels: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("alarmId", &self.alarmID, .text)
        visitor.field("channels", &self.channels, .list(.text))
    }
}

extension MemberForm where Value == String {
    fileprivate static var plainName: Self {
        Self.text.described(as: .matching("^[a-z0-9-]{1,64}$")).checked { body, property in
            let name = try body.requiredString(property)
            let isPlain = name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") }
            guard isPlain, (1...64).contains(name.count) else {
                let found = Problem.quoted(name)
                throw Problem.invalid(
                    "'\(property)' must have 1 to 64 lower-case letters, digits and '-', not \(found)"
                )
            }
            return name
        }
    }
}
