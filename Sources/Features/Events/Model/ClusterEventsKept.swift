import Basics
import Records
import StateMachine

/// The events of one command of group 0, compressed together. One by one, those of a deployment of hundreds of files
/// would not fit into the log entry beside the files.
struct ClusterEventsKept: EventKind, FieldCoded {
    static let number: UInt64 = 2_102
    static let since: FeatureLevel = 6
    static let blank = Self()
    private static let worthwhileCount = 16
    private static let byteLimit = 64 << 20

    private var first = Key(0)
    private var time: GroupTime = 0
    private var byteCount: Int64 = 0
    private var frame: [UInt8] = []

    private init() {}

    /// Nil if the rows are better logged one by one.
    ///
    /// - Parameter rows: of one time, and numbered without gaps.
    init?(_ rows: [ClusterEventRecord]) {
        guard rows.count >= Self.worthwhileCount else { return nil }
        var writer = ByteWriter()
        writer.write(UInt64(rows.count))
        for row in rows { writer.write(row.content) }
        guard writer.bytes.count <= Self.byteLimit, let frame = Compressor().compress(writer.bytes) else { return nil }
        (first, time, byteCount, self.frame) = (rows[0].id, rows[0].time, Int64(writer.bytes.count), frame)
    }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("first", &first)
        try visitor.field("time", &time)
        try visitor.field("byteCount", &byteCount)
        try visitor.blob("frame", &frame)
    }

    func rows() throws -> [ClusterEventRecord] {
        guard byteCount <= Self.byteLimit, let bytes = Decompressor().decompress(frame[...], count: Int(byteCount))
        else { throw DecodingFailure("Expected a compressed list of events of \(byteCount) bytes") }
        var reader = ByteReader(bytes)
        return try reader.list { try $0.byteArray() }.enumerated().map { place, content in
            ClusterEventRecord(id: Key(first.rawValue &+ Int64(place)), time: time, content: content)
        }
    }

    func apply(to state: any GroupState) throws {
        for row in try rows() { try ClusterEventKept(row).apply(to: state) }
    }
}
