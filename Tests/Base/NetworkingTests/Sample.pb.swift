// Generated from Sample.proto by scripts/generate-protobuf. Do not edit.
// swift-format-ignore-file
import Protobuf

enum SampleReports {
    static let name = "sample.Reports"
    static let get = UnaryMethod<SampleRecord, SampleReport>("/sample.Reports/Get")
}
struct SampleColor: JSONReadableEnumeration {
    let rawValue: Int32
    init(rawValue: Int32) { self.rawValue = rawValue }
    static let unspecified = Self(rawValue: 0)
    static let red = Self(rawValue: 1)
    static let belowZero = Self(rawValue: -1)
    static let numbers: [String: Int32] = ["COLOR_UNSPECIFIED": 0, "COLOR_RED": 1, "COLOR_BELOW_ZERO": -1]
}
struct SampleRecord: ProtobufMessage {
    struct Part: JSONReadableMessage {
        var id: Int64 = 0
        var names: [String] = []
        var hasUnknownFields = false
        init() {}
        mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            case 8: id = try r.int64()
            case 18: names.append(try r.string())
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        func write(to w: inout ProtobufWriter) {
            if id != 0 { w.key(8); w.int64(id) }
            for v in names { w.key(18); w.string(v) }
        }
        mutating func read(_ json: JSONMembers) throws(ProtobufError) {
            try json.read("id", into: &id)
            try json.read("names", into: &names)
        }
    }
    struct Empty: ProtobufMessage {
        var hasUnknownFields = false
        init() {}
        mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
            switch k {
            default: try r.skip(k); hasUnknownFields = true
            }
        }
        func write(to w: inout ProtobufWriter) {}
    }
    enum Choice: Sendable {
        case first(SampleRecord.Part)
        case second(SampleRecord.Part)
        case neither(SampleRecord.Empty)
    }
    var choice: Choice?
    var small: Int32 = 0
    var large: Int64 = 0
    var unsignedSmall: UInt32 = 0
    var unsignedLarge: UInt64 = 0
    var fixedSmall: UInt32 = 0
    var fixedLarge: UInt64 = 0
    var flag: Bool = false
    var text: String = ""
    var content: [UInt8] = []
    var color: SampleColor = .init(rawValue: 0)
    var part: SampleRecord.Part?
    var maybeNumber: Int32?
    var maybeText: String?
    var numbers: [UInt64] = []
    var checksums: [UInt32] = []
    var texts: [String] = []
    var colors: [SampleColor] = []
    var children: [SampleRecord] = []
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: small = try r.int32()
        case 16: large = try r.int64()
        case 24: unsignedSmall = try r.uint32()
        case 32: unsignedLarge = try r.uint64()
        case 45: fixedSmall = try r.fixed32()
        case 49: fixedLarge = try r.fixed64()
        case 56: flag = try r.bool()
        case 66: text = try r.string()
        case 74: content = try r.bytes()
        case 80: color = try r.enumeration()
        case 90: part = try r.message(merging: &part)
        case 96: maybeNumber = try r.int32()
        case 106: maybeText = try r.string()
        case 112: numbers.append(try r.uint64())
        case 114: try r.packed { r throws(ProtobufError) in numbers.append(try r.uint64()) }
        case 125: checksums.append(try r.fixed32())
        case 122: try r.packed { r throws(ProtobufError) in checksums.append(try r.fixed32()) }
        case 130: texts.append(try r.string())
        case 136: colors.append(try r.enumeration())
        case 138: try r.packed { r throws(ProtobufError) in colors.append(try r.enumeration()) }
        case 146: children.append(try r.message())
        case 154: var m: SampleRecord.Part?; if case .first(let old)? = choice.take() { m = old }; choice = .first(try r.message(merging: &m))
        case 162: var m: SampleRecord.Part?; if case .second(let old)? = choice.take() { m = old }; choice = .second(try r.message(merging: &m))
        case 4294967290: var m: SampleRecord.Empty?; if case .neither(let old)? = choice.take() { m = old }; choice = .neither(try r.message(merging: &m))
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if small != 0 { w.key(8); w.int32(small) }
        if large != 0 { w.key(16); w.int64(large) }
        if unsignedSmall != 0 { w.key(24); w.uint32(unsignedSmall) }
        if unsignedLarge != 0 { w.key(32); w.uint64(unsignedLarge) }
        if fixedSmall != 0 { w.key(45); w.fixed32(fixedSmall) }
        if fixedLarge != 0 { w.key(49); w.fixed64(fixedLarge) }
        if flag { w.key(56); w.bool(flag) }
        if !text.isEmpty { w.key(66); w.string(text) }
        if !content.isEmpty { w.key(74); w.bytes(content) }
        if color.rawValue != 0 { w.key(80); w.enumeration(color) }
        if let v = part { w.key(90); w.message(v) }
        if let v = maybeNumber { w.key(96); w.int32(v) }
        if let v = maybeText { w.key(106); w.string(v) }
        if !numbers.isEmpty { w.key(114); w.delimited { w in for v in numbers { w.uint64(v) } } }
        if !checksums.isEmpty { w.key(122); w.delimited { w in for v in checksums { w.fixed32(v) } } }
        for v in texts { w.key(130); w.string(v) }
        if !colors.isEmpty { w.key(138); w.delimited { w in for v in colors { w.enumeration(v) } } }
        for v in children { w.key(146); w.message(v) }
        if case .first(let v)? = choice { w.key(154); w.message(v) }
        if case .second(let v)? = choice { w.key(162); w.message(v) }
        if case .neither(let v)? = choice { w.key(4294967290); w.message(v) }
    }
}
struct SampleReport: JSONReadableMessage {
    var itemCount: Int32 = 0
    var reportKey: Int64 = 0
    var title: String = ""
    var color: SampleColor = .init(rawValue: 0)
    var note: String?
    var part: SampleRecord.Part?
    var parts: [SampleRecord.Part] = []
    var colors: [SampleColor] = []
    var hasUnknownFields = false
    init() {}
    mutating func read(_ k: UInt32, from r: inout ProtobufReader) throws(ProtobufError) {
        switch k {
        case 8: itemCount = try r.int32()
        case 16: reportKey = try r.int64()
        case 26: title = try r.string()
        case 32: color = try r.enumeration()
        case 42: note = try r.string()
        case 50: part = try r.message(merging: &part)
        case 58: parts.append(try r.message())
        case 64: colors.append(try r.enumeration())
        case 66: try r.packed { r throws(ProtobufError) in colors.append(try r.enumeration()) }
        default: try r.skip(k); hasUnknownFields = true
        }
    }
    func write(to w: inout ProtobufWriter) {
        if itemCount != 0 { w.key(8); w.int32(itemCount) }
        if reportKey != 0 { w.key(16); w.int64(reportKey) }
        if !title.isEmpty { w.key(26); w.string(title) }
        if color.rawValue != 0 { w.key(32); w.enumeration(color) }
        if let v = note { w.key(42); w.string(v) }
        if let v = part { w.key(50); w.message(v) }
        for v in parts { w.key(58); w.message(v) }
        if !colors.isEmpty { w.key(66); w.delimited { w in for v in colors { w.enumeration(v) } } }
    }
    mutating func read(_ json: JSONMembers) throws(ProtobufError) {
        try json.read("itemCount", into: &itemCount)
        try json.read("reportKey", into: &reportKey)
        try json.read("title", into: &title)
        try json.read("color", into: &color)
        try json.read("note", into: &note)
        try json.read("part", into: &part)
        try json.read("parts", into: &parts)
        try json.read("colors", into: &colors)
    }
}
