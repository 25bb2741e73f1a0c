// Generated from Wire.proto by scripts/generate-protobuf. Do not edit.
// swift-format-ignore-file
import Protobuf

struct WireStreamKind: ProtobufEnumeration {
    let rawValue: Int32
    init(rawValue: Int32) { self.rawValue = rawValue }
    static let unspecified = Self(rawValue: 0)
    static let consensus = Self(rawValue: 1)
    static let requests = Self(rawValue: 2)
    static let bulk = Self(rawValue: 3)
}
struct WireEntryKind: ProtobufEnumeration {
    let rawValue: Int32
    init(rawValue: Int32) { self.rawValue = rawValue }
    static let normal = Self(rawValue: 0)
    static let configurationChange = Self(rawValue: 1)
    static let configurationChangeV2 = Self(rawValue: 2)
}
struct WireElectionPhase: ProtobufEnumeration {
    let rawValue: Int32
    init(rawValue: Int32) { self.rawValue = rawValue }
    static let preVote = Self(rawValue: 0)
    static let vote = Self(rawValue: 1)
}
struct WireAnswerStatus: ProtobufEnumeration {
    let rawValue: Int32
    init(rawValue: Int32) { self.rawValue = rawValue }
    static let given = Self(rawValue: 0)
    static let refused = Self(rawValue: 1)
}
struct WireEnvelope: ProtobufMessage {
    enum Body: Sendable {
        case hello(WireHello)
        case refusal(WireRefusal)
        case goodbye(WireGoodbye)
        case ping(WirePing)
        case pong(WirePong)
        case raft(WireRaft)
        case request(WireRequest)
        case cancel(WireCancel)
        case answer(WireAnswer)
        case fetch(WireFetch)
        case credit(WireCredit)
        case piece(WirePiece)
        case fetchFailure(WireFetchFailure)
    }
    var body: Body?
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: var m: WireHello?; if case .hello(let old)? = body.take() { m = old }; body = .hello(try r.message(merging: &m))
        case 18: var m: WireRefusal?; if case .refusal(let old)? = body.take() { m = old }; body = .refusal(try r.message(merging: &m))
        case 26: var m: WireGoodbye?; if case .goodbye(let old)? = body.take() { m = old }; body = .goodbye(try r.message(merging: &m))
        case 34: var m: WirePing?; if case .ping(let old)? = body.take() { m = old }; body = .ping(try r.message(merging: &m))
        case 42: var m: WirePong?; if case .pong(let old)? = body.take() { m = old }; body = .pong(try r.message(merging: &m))
        case 50: var m: WireRaft?; if case .raft(let old)? = body.take() { m = old }; body = .raft(try r.message(merging: &m))
        case 58: var m: WireRequest?; if case .request(let old)? = body.take() { m = old }; body = .request(try r.message(merging: &m))
        case 66: var m: WireCancel?; if case .cancel(let old)? = body.take() { m = old }; body = .cancel(try r.message(merging: &m))
        case 74: var m: WireAnswer?; if case .answer(let old)? = body.take() { m = old }; body = .answer(try r.message(merging: &m))
        case 82: var m: WireFetch?; if case .fetch(let old)? = body.take() { m = old }; body = .fetch(try r.message(merging: &m))
        case 90: var m: WireCredit?; if case .credit(let old)? = body.take() { m = old }; body = .credit(try r.message(merging: &m))
        case 98: var m: WirePiece?; if case .piece(let old)? = body.take() { m = old }; body = .piece(try r.message(merging: &m))
        case 106: var m: WireFetchFailure?; if case .fetchFailure(let old)? = body.take() { m = old }; body = .fetchFailure(try r.message(merging: &m))
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if case .hello(let v)? = body { w.key(10); w.message(v) }
        if case .refusal(let v)? = body { w.key(18); w.message(v) }
        if case .goodbye(let v)? = body { w.key(26); w.message(v) }
        if case .ping(let v)? = body { w.key(34); w.message(v) }
        if case .pong(let v)? = body { w.key(42); w.message(v) }
        if case .raft(let v)? = body { w.key(50); w.message(v) }
        if case .request(let v)? = body { w.key(58); w.message(v) }
        if case .cancel(let v)? = body { w.key(66); w.message(v) }
        if case .answer(let v)? = body { w.key(74); w.message(v) }
        if case .fetch(let v)? = body { w.key(82); w.message(v) }
        if case .credit(let v)? = body { w.key(90); w.message(v) }
        if case .piece(let v)? = body { w.key(98); w.message(v) }
        if case .fetchFailure(let v)? = body { w.key(106); w.message(v) }
    }
}
struct WireHello: ProtobufMessage {
    var protocolVersion: UInt32 = 0
    var oldestProtocolVersion: UInt32 = 0
    var featureLevel: UInt32 = 0
    var oldestFeatureLevel: UInt32 = 0
    var clusterID: String = ""
    var node: UInt64 = 0
    var directoryID: String = ""
    var stream: WireStreamKind = .init(rawValue: 0)
    var processID: UInt64 = 0
    var epoch: Int64 = 0
    var groups: UInt32 = 0
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: protocolVersion = try r.uint32()
        case 16: oldestProtocolVersion = try r.uint32()
        case 24: featureLevel = try r.uint32()
        case 32: oldestFeatureLevel = try r.uint32()
        case 42: clusterID = try r.string()
        case 48: node = try r.uint64()
        case 58: directoryID = try r.string()
        case 64: stream = try r.enumeration()
        case 73: processID = try r.fixed64()
        case 80: epoch = try r.int64()
        case 88: groups = try r.uint32()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if protocolVersion != 0 { w.key(8); w.uint32(protocolVersion) }
        if oldestProtocolVersion != 0 { w.key(16); w.uint32(oldestProtocolVersion) }
        if featureLevel != 0 { w.key(24); w.uint32(featureLevel) }
        if oldestFeatureLevel != 0 { w.key(32); w.uint32(oldestFeatureLevel) }
        if !clusterID.isEmpty { w.key(42); w.string(clusterID) }
        if node != 0 { w.key(48); w.uint64(node) }
        if !directoryID.isEmpty { w.key(58); w.string(directoryID) }
        if stream.rawValue != 0 { w.key(64); w.enumeration(stream) }
        if processID != 0 { w.key(73); w.fixed64(processID) }
        if epoch != 0 { w.key(80); w.int64(epoch) }
        if groups != 0 { w.key(88); w.uint32(groups) }
    }
}
struct WireRefusal: ProtobufMessage {
    var code: UInt32 = 0
    var reason: String = ""
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: code = try r.uint32()
        case 18: reason = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if code != 0 { w.key(8); w.uint32(code) }
        if !reason.isEmpty { w.key(18); w.string(reason) }
    }
}
struct WireGoodbye: ProtobufMessage {
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {}
}
struct WirePing: ProtobufMessage {
    var sent: UInt64 = 0
    var wallClock: Int64 = 0
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: sent = try r.uint64()
        case 16: wallClock = try r.int64()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if sent != 0 { w.key(8); w.uint64(sent) }
        if wallClock != 0 { w.key(16); w.int64(wallClock) }
    }
}
struct WirePong: ProtobufMessage {
    var sent: UInt64 = 0
    var wallClockOfPing: Int64 = 0
    var wallClock: Int64 = 0
    var clockStep: Int64 = 0
    var isClockConfirmed: Bool = false
    var hasClockGap: Bool = false
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: sent = try r.uint64()
        case 16: wallClockOfPing = try r.int64()
        case 24: wallClock = try r.int64()
        case 32: clockStep = try r.int64()
        case 40: isClockConfirmed = try r.bool()
        case 48: hasClockGap = try r.bool()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if sent != 0 { w.key(8); w.uint64(sent) }
        if wallClockOfPing != 0 { w.key(16); w.int64(wallClockOfPing) }
        if wallClock != 0 { w.key(24); w.int64(wallClock) }
        if clockStep != 0 { w.key(32); w.int64(clockStep) }
        if isClockConfirmed { w.key(40); w.bool(isClockConfirmed) }
        if hasClockGap { w.key(48); w.bool(hasClockGap) }
    }
}
struct WireEntryID: ProtobufMessage {
    var term: UInt64 = 0
    var index: UInt64 = 0
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: term = try r.uint64()
        case 16: index = try r.uint64()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if term != 0 { w.key(8); w.uint64(term) }
        if index != 0 { w.key(16); w.uint64(index) }
    }
}
struct WireEntry: ProtobufMessage {
    var term: UInt64 = 0
    var index: UInt64 = 0
    var kind: WireEntryKind = .init(rawValue: 0)
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: term = try r.uint64()
        case 16: index = try r.uint64()
        case 24: kind = try r.enumeration()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if term != 0 { w.key(8); w.uint64(term) }
        if index != 0 { w.key(16); w.uint64(index) }
        if kind.rawValue != 0 { w.key(24); w.enumeration(kind) }
    }
}
struct WireRaft: ProtobufMessage {
    enum Body: Sendable {
        case proposal(WireProposal)
        case appendRequest(WireAppendRequest)
        case appendResponse(WireAppendResponse)
        case voteRequest(WireVoteRequest)
        case voteResponse(WireVoteResponse)
        case heartbeat(WireHeartbeat)
        case heartbeatResponse(WireHeartbeatResponse)
        case snapshot(WireSnapshot)
        case timeoutNow(WireTimeoutNow)
        case transferRequest(WireTransferRequest)
        case readIndexRequest(WireReadIndexRequest)
        case readIndexResponse(WireReadIndexResponse)
    }
    var body: Body?
    var group: UInt32 = 0
    var incarnation: UInt64 = 0
    var from: UInt64 = 0
    var to: UInt64 = 0
    var term: UInt64 = 0
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: group = try r.uint32()
        case 17: incarnation = try r.fixed64()
        case 24: from = try r.uint64()
        case 32: to = try r.uint64()
        case 40: term = try r.uint64()
        case 82: var m: WireProposal?; if case .proposal(let old)? = body.take() { m = old }; body = .proposal(try r.message(merging: &m))
        case 90: var m: WireAppendRequest?; if case .appendRequest(let old)? = body.take() { m = old }; body = .appendRequest(try r.message(merging: &m))
        case 98: var m: WireAppendResponse?; if case .appendResponse(let old)? = body.take() { m = old }; body = .appendResponse(try r.message(merging: &m))
        case 106: var m: WireVoteRequest?; if case .voteRequest(let old)? = body.take() { m = old }; body = .voteRequest(try r.message(merging: &m))
        case 114: var m: WireVoteResponse?; if case .voteResponse(let old)? = body.take() { m = old }; body = .voteResponse(try r.message(merging: &m))
        case 122: var m: WireHeartbeat?; if case .heartbeat(let old)? = body.take() { m = old }; body = .heartbeat(try r.message(merging: &m))
        case 130: var m: WireHeartbeatResponse?; if case .heartbeatResponse(let old)? = body.take() { m = old }; body = .heartbeatResponse(try r.message(merging: &m))
        case 138: var m: WireSnapshot?; if case .snapshot(let old)? = body.take() { m = old }; body = .snapshot(try r.message(merging: &m))
        case 146: var m: WireTimeoutNow?; if case .timeoutNow(let old)? = body.take() { m = old }; body = .timeoutNow(try r.message(merging: &m))
        case 154: var m: WireTransferRequest?; if case .transferRequest(let old)? = body.take() { m = old }; body = .transferRequest(try r.message(merging: &m))
        case 162: var m: WireReadIndexRequest?; if case .readIndexRequest(let old)? = body.take() { m = old }; body = .readIndexRequest(try r.message(merging: &m))
        case 170: var m: WireReadIndexResponse?; if case .readIndexResponse(let old)? = body.take() { m = old }; body = .readIndexResponse(try r.message(merging: &m))
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if group != 0 { w.key(8); w.uint32(group) }
        if incarnation != 0 { w.key(17); w.fixed64(incarnation) }
        if from != 0 { w.key(24); w.uint64(from) }
        if to != 0 { w.key(32); w.uint64(to) }
        if term != 0 { w.key(40); w.uint64(term) }
        if case .proposal(let v)? = body { w.key(82); w.message(v) }
        if case .appendRequest(let v)? = body { w.key(90); w.message(v) }
        if case .appendResponse(let v)? = body { w.key(98); w.message(v) }
        if case .voteRequest(let v)? = body { w.key(106); w.message(v) }
        if case .voteResponse(let v)? = body { w.key(114); w.message(v) }
        if case .heartbeat(let v)? = body { w.key(122); w.message(v) }
        if case .heartbeatResponse(let v)? = body { w.key(130); w.message(v) }
        if case .snapshot(let v)? = body { w.key(138); w.message(v) }
        if case .timeoutNow(let v)? = body { w.key(146); w.message(v) }
        if case .transferRequest(let v)? = body { w.key(154); w.message(v) }
        if case .readIndexRequest(let v)? = body { w.key(162); w.message(v) }
        if case .readIndexResponse(let v)? = body { w.key(170); w.message(v) }
    }
}
struct WireProposal: ProtobufMessage {
    var entries: [WireEntry] = []
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: entries.append(try r.message())
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        for v in entries { w.key(10); w.message(v) }
    }
}
struct WireAppendRequest: ProtobufMessage {
    var previous: WireEntryID?
    var commit: UInt64 = 0
    var entries: [WireEntry] = []
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 10: previous = try r.message(merging: &previous)
        case 16: commit = try r.uint64()
        case 26: entries.append(try r.message())
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if let v = previous { w.key(10); w.message(v) }
        if commit != 0 { w.key(16); w.uint64(commit) }
        for v in entries { w.key(26); w.message(v) }
    }
}
struct WireAppendResponse: ProtobufMessage {
    var index: UInt64 = 0
    var rejectionHint: WireEntryID?
    var committed: WireEntryID?
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: index = try r.uint64()
        case 18: rejectionHint = try r.message(merging: &rejectionHint)
        case 26: committed = try r.message(merging: &committed)
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if index != 0 { w.key(8); w.uint64(index) }
        if let v = rejectionHint { w.key(18); w.message(v) }
        if let v = committed { w.key(26); w.message(v) }
    }
}
struct WireVoteRequest: ProtobufMessage {
    var phase: WireElectionPhase = .init(rawValue: 0)
    var lastEntry: WireEntryID?
    var isTransfer: Bool = false
    var committed: WireEntryID?
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: phase = try r.enumeration()
        case 18: lastEntry = try r.message(merging: &lastEntry)
        case 24: isTransfer = try r.bool()
        case 34: committed = try r.message(merging: &committed)
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if phase.rawValue != 0 { w.key(8); w.enumeration(phase) }
        if let v = lastEntry { w.key(18); w.message(v) }
        if isTransfer { w.key(24); w.bool(isTransfer) }
        if let v = committed { w.key(34); w.message(v) }
    }
}
struct WireVoteResponse: ProtobufMessage {
    var phase: WireElectionPhase = .init(rawValue: 0)
    var isGranted: Bool = false
    var lastEntry: WireEntryID?
    var committed: WireEntryID?
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: phase = try r.enumeration()
        case 16: isGranted = try r.bool()
        case 26: lastEntry = try r.message(merging: &lastEntry)
        case 34: committed = try r.message(merging: &committed)
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if phase.rawValue != 0 { w.key(8); w.enumeration(phase) }
        if isGranted { w.key(16); w.bool(isGranted) }
        if let v = lastEntry { w.key(26); w.message(v) }
        if let v = committed { w.key(34); w.message(v) }
    }
}
struct WireHeartbeat: ProtobufMessage {
    var commit: UInt64 = 0
    var acknowledged: UInt64 = 0
    var readID: UInt64 = 0
    var offersSleep: Bool = false
    var disowned: WireEntryID?
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: commit = try r.uint64()
        case 16: acknowledged = try r.uint64()
        case 24: readID = try r.uint64()
        case 32: offersSleep = try r.bool()
        case 42: disowned = try r.message(merging: &disowned)
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if commit != 0 { w.key(8); w.uint64(commit) }
        if acknowledged != 0 { w.key(16); w.uint64(acknowledged) }
        if readID != 0 { w.key(24); w.uint64(readID) }
        if offersSleep { w.key(32); w.bool(offersSleep) }
        if let v = disowned { w.key(42); w.message(v) }
    }
}
struct WireHeartbeatResponse: ProtobufMessage {
    var readID: UInt64 = 0
    var lostAcknowledged: UInt64?
    var isAsleep: Bool = false
    var committed: WireEntryID?
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: readID = try r.uint64()
        case 16: lostAcknowledged = try r.uint64()
        case 24: isAsleep = try r.bool()
        case 34: committed = try r.message(merging: &committed)
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if readID != 0 { w.key(8); w.uint64(readID) }
        if let v = lostAcknowledged { w.key(16); w.uint64(v) }
        if isAsleep { w.key(24); w.bool(isAsleep) }
        if let v = committed { w.key(34); w.message(v) }
    }
}
struct WireSnapshot: ProtobufMessage {
    var index: UInt64 = 0
    var term: UInt64 = 0
    var voters: [UInt64] = []
    var learners: [UInt64] = []
    var votersOutgoing: [UInt64] = []
    var learnersNext: [UInt64] = []
    var autoLeave: Bool = false
    var timeline: [WireEntryID] = []
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: index = try r.uint64()
        case 16: term = try r.uint64()
        case 24: voters.append(try r.uint64())
        case 26: try r.packed { r throws(ProtobufError) in voters.append(try r.uint64()) }
        case 32: learners.append(try r.uint64())
        case 34: try r.packed { r throws(ProtobufError) in learners.append(try r.uint64()) }
        case 40: votersOutgoing.append(try r.uint64())
        case 42: try r.packed { r throws(ProtobufError) in votersOutgoing.append(try r.uint64()) }
        case 48: learnersNext.append(try r.uint64())
        case 50: try r.packed { r throws(ProtobufError) in learnersNext.append(try r.uint64()) }
        case 56: autoLeave = try r.bool()
        case 66: timeline.append(try r.message())
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if index != 0 { w.key(8); w.uint64(index) }
        if term != 0 { w.key(16); w.uint64(term) }
        if !voters.isEmpty { w.key(26); w.delimited { w in for v in voters { w.uint64(v) } } }
        if !learners.isEmpty { w.key(34); w.delimited { w in for v in learners { w.uint64(v) } } }
        if !votersOutgoing.isEmpty { w.key(42); w.delimited { w in for v in votersOutgoing { w.uint64(v) } } }
        if !learnersNext.isEmpty { w.key(50); w.delimited { w in for v in learnersNext { w.uint64(v) } } }
        if autoLeave { w.key(56); w.bool(autoLeave) }
        for v in timeline { w.key(66); w.message(v) }
    }
}
struct WireTimeoutNow: ProtobufMessage {
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {}
}
struct WireTransferRequest: ProtobufMessage {
    var to: UInt64 = 0
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: to = try r.uint64()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if to != 0 { w.key(8); w.uint64(to) }
    }
}
struct WireReadIndexRequest: ProtobufMessage {
    var readID: UInt64 = 0
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: readID = try r.uint64()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if readID != 0 { w.key(8); w.uint64(readID) }
    }
}
struct WireReadIndexResponse: ProtobufMessage {
    var readID: UInt64 = 0
    var index: UInt64?
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: readID = try r.uint64()
        case 16: index = try r.uint64()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if readID != 0 { w.key(8); w.uint64(readID) }
        if let v = index { w.key(16); w.uint64(v) }
    }
}
struct WireRequest: ProtobufMessage {
    var id: UInt64 = 0
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: id = try r.uint64()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if id != 0 { w.key(8); w.uint64(id) }
    }
}
struct WireCancel: ProtobufMessage {
    var id: UInt64 = 0
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: id = try r.uint64()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if id != 0 { w.key(8); w.uint64(id) }
    }
}
struct WireAnswer: ProtobufMessage {
    var id: UInt64 = 0
    var status: WireAnswerStatus = .init(rawValue: 0)
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: id = try r.uint64()
        case 16: status = try r.enumeration()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if id != 0 { w.key(8); w.uint64(id) }
        if status.rawValue != 0 { w.key(16); w.enumeration(status) }
    }
}
struct WireFetch: ProtobufMessage {
    var id: UInt64 = 0
    var snapshot: String = ""
    var file: String = ""
    var offset: UInt64 = 0
    var credit: UInt64 = 0
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: id = try r.uint64()
        case 18: snapshot = try r.string()
        case 26: file = try r.string()
        case 32: offset = try r.uint64()
        case 40: credit = try r.uint64()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if id != 0 { w.key(8); w.uint64(id) }
        if !snapshot.isEmpty { w.key(18); w.string(snapshot) }
        if !file.isEmpty { w.key(26); w.string(file) }
        if offset != 0 { w.key(32); w.uint64(offset) }
        if credit != 0 { w.key(40); w.uint64(credit) }
    }
}
struct WireCredit: ProtobufMessage {
    var id: UInt64 = 0
    var bytes: UInt64 = 0
    var stops: Bool = false
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: id = try r.uint64()
        case 16: bytes = try r.uint64()
        case 24: stops = try r.bool()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if id != 0 { w.key(8); w.uint64(id) }
        if bytes != 0 { w.key(16); w.uint64(bytes) }
        if stops { w.key(24); w.bool(stops) }
    }
}
struct WirePiece: ProtobufMessage {
    var id: UInt64 = 0
    var offset: UInt64 = 0
    var fileSize: UInt64 = 0
    var checksum: UInt32 = 0
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: id = try r.uint64()
        case 16: offset = try r.uint64()
        case 24: fileSize = try r.uint64()
        case 37: checksum = try r.fixed32()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if id != 0 { w.key(8); w.uint64(id) }
        if offset != 0 { w.key(16); w.uint64(offset) }
        if fileSize != 0 { w.key(24); w.uint64(fileSize) }
        if checksum != 0 { w.key(37); w.fixed32(checksum) }
    }
}
struct WireFetchFailure: ProtobufMessage {
    var id: UInt64 = 0
    var reason: String = ""
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: id = try r.uint64()
        case 18: reason = try r.string()
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if id != 0 { w.key(8); w.uint64(id) }
        if !reason.isEmpty { w.key(18); w.string(reason) }
    }
}
