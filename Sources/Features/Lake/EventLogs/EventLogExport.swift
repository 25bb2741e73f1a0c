import JSON
import ProcessKit

/// Turns the rows that `GET /thalweg/v1/lake/event-log` sends into an event log.
package struct EventLogExport: Sendable {
    package enum Format: Sendable {
        case ocel
        case xes(hasStarts: Bool)
    }

    package struct Counts: Sendable {
        package var instances = 0
        package var events = 0
    }

    private var cutter = LineCutter()
    /// A row's first member is the key of its instance.
    private var rows = LineGroups { line in line.prefix { $0 != UInt8(ascii: ",") } }
    private var lastLine: JSONObject?

    package init() {}

    /// Takes the next piece of the response. It may block.
    package mutating func receive(_ piece: [UInt8]) throws {
        var lines: [ArraySlice<UInt8>] = []
        cutter.add(piece) { lines.append($0) }
        for line in lines {
            if line.starts(with: "{\"isComplete\"".utf8) {
                lastLine = try JSONParser.parse(Array(line)).objectValue
            } else {
                try rows.add(line)
            }
        }
    }

    /// Why the rows are not complete; nil if they are.
    package var problem: String? {
        guard lastLine?["isComplete"]?.boolValue != true else { return nil }
        return lastLine?["detail"]?.stringValue ?? "the connection to the server ended early"
    }

    /// Blocks until the log is written.
    ///
    /// - Parameter name: what an error calls the file.
    package func write(_ format: Format, to descriptor: Int32, name: String) throws -> Counts {
        var writer: any EventLogWriter =
            switch format {
            case .ocel: OCELWriter()
            case .xes(let hasStarts): XESWriter(hasStarts: hasStarts)
            }
        var (output, counts) = (LogOutput(descriptor, name: name), Counts())
        try writer.begin(&output)
        try rows.forEachGroup { lines in
            guard let instance = try LoggedInstance(lines) else { return }
            try writer.add(instance, to: &output)
            counts.instances += 1
            counts.events += instance.events.count
        }
        try writer.end(&output)
        try output.flush()
        if case .xes(hasStarts: true) = format { counts.events *= 2 }
        return counts
    }
}

protocol EventLogWriter {
    func begin(_ output: inout LogOutput) throws
    mutating func add(_ instance: LoggedInstance, to output: inout LogOutput) throws
    func end(_ output: inout LogOutput) throws
}

/// A file that is written in large pieces.
struct LogOutput {
    private let descriptor: Int32
    private let name: String
    private var pending: [UInt8] = []

    init(_ descriptor: Int32, name: String) { (self.descriptor, self.name) = (descriptor, name) }

    mutating func add(_ bytes: some Sequence<UInt8>) throws {
        pending += bytes
        if pending.count >= 256 << 10 { try flush() }
    }

    mutating func flush() throws {
        try Files.append(pending, to: descriptor, path: name)
        pending.removeAll(keepingCapacity: true)
    }
}
