import Glibc
import JSON
import ProcessKit

extension FaultInjector {
    /// An element id of the load's models, which appears in the history's rows.
    private static let value = "Event_Wait"
    /// Searches that read every kind of row, so that nothing stays unread.
    private static let searches = ["process-instances", "element-instances", "variables", "jobs", "incidents"]
    /// How long a node may take to detect the damage, and then to repair it, in seconds.
    private static let noticeLimit = 90.0
    private static let attempts = 5

    /// Corrupts one value in a running node's history on disk. Verified when the node reports it and has replaced the
    /// files.
    func rotHistory(_ targets: [Int], _ record: inout FaultRecord) throws {
        self.begin(&record)
        for node in targets {
            let before = self.metric("thalweg_damage_findings_total{kind=\"history\"}", of: node) ?? 0
            let repairs = self.metric("thalweg_state_repairs_total{group=\"1\"}", of: node) ?? 0
            let changed = try self.changeHistory(of: node, findingsBefore: before)
            let noticed = self.stopwatch.seconds
            record.prove("node \(node + 1) noticed that \(changed) was changed", true)
            let isRepaired: Bool? = waitFor(seconds: Self.noticeLimit, every: 0.1) {
                guard self.metric("thalweg_state_repairs_total{group=\"1\"}", of: node) ?? 0 > repairs,
                    self.metric("thalweg_damage{kind=\"history\"}", of: node) == 0
                else { return nil }
                return true
            }
            let time = Figures.milliseconds(self.stopwatch.seconds - noticed)
            record.prove("another member's files were in their place \(time) later", isRepaired == true)
        }
        try self.awaitReturn(targets, &record)
    }

    /// Changes a value, and reads the history until the node detects it. If the value's page is rewritten first,
    /// another value is changed.
    private func changeHistory(of node: Int, findingsBefore: Double) throws -> String {
        for attempt in 0..<Self.attempts {
            let changed: String? = waitFor(seconds: 30, every: 0.5) { self.changeValue(of: node, attempt) }
            guard let changed else { break }
            let isNoticed: Bool? = waitFor(seconds: Self.noticeLimit / Double(Self.attempts), every: 0.2) {
                for view in Self.searches {
                    _ = try? HTTPConnection.send(
                        .post("/v2/\(view)/search?consistency=stale", .object(JSONObject())),
                        to: self.cluster.addresses[node],
                        timeoutSeconds: 5
                    )
                }
                let findings = self.metric("thalweg_damage_findings_total{kind=\"history\"}", of: node) ?? 0
                return findings > findingsBefore ? true : nil
            }
            if isNoticed == true { return changed }
            if self.isAborted.value { break }
        }
        throw DrillFailure("Node \(node + 1) did not notice that its history was changed")
    }

    /// Changes one byte of a value in the newest partition: either among the oldest rows of its database file, which
    /// are not rewritten and which a search shows first, or among the newest in its write-ahead log. Each attempt
    /// starts further into the file, because neighbouring values may be events, which no search reads. Every other
    /// attempt tries the write-ahead log first, which may hold newer copies of the same pages.
    private func changeValue(of node: Int, _ attempt: Int) -> String? {
        let base = "\(self.cluster.member(node).data)/history/1"
        guard let generation = Files.names(in: base).compactMap({ UInt64($0) }).max() else { return nil }
        let folder = "\(base)/\(generation)"
        let names = Files.names(in: folder)
        let value = Array(Self.value.utf8)
        let files = [".db", ".db-wal"].map { ending in names.filter { $0.hasSuffix(ending) } }
        for name in (attempt.isMultiple(of: 2) ? files : files.reversed()).joined() {
            let path = "\(folder)/\(name)"
            guard let bytes = Files.contents(path) else { continue }
            let isDatabase = name.hasSuffix(".db")
            let start = isDatabase ? bytes.count * attempt / Self.attempts : 0
            guard let place = Self.place(of: value, in: bytes, from: start, fromTheEnd: !isDatabase) else { continue }
            let descriptor = open(path, O_WRONLY | O_CLOEXEC)
            guard descriptor >= 0 else { continue }
            defer { close(descriptor) }
            var byte = bytes[place] ^ 0x20
            guard pwrite(descriptor, &byte, 1, off_t(place)) == 1 else { continue }
            return "byte \(place) of \(name)"
        }
        return nil
    }

    /// The first or last offset of a value after `start`.
    static func place(of value: [UInt8], in bytes: [UInt8], from start: Int = 0, fromTheEnd: Bool) -> Int? {
        guard bytes.count >= start + value.count, let first = value.first else { return nil }
        let isHere = { (place: Int) in
            bytes[place] == first && bytes[place..<place + value.count].elementsEqual(value)
        }
        let places = start...(bytes.count - value.count)
        return fromTheEnd ? places.last(where: isHere) : places.first(where: isHere)
    }

    /// The value of a node's metric, selected by the prefix of its line.
    private func metric(_ line: String, of node: Int) -> Double? {
        let address = self.cluster.addresses[node]
        guard let reply = try? HTTPConnection.send(.get("/metrics"), to: address, timeoutSeconds: 2) else { return nil }
        let text = String(decoding: reply.body, as: UTF8.self)
        let found = text.split(separator: "\n").first { $0.hasPrefix(line + " ") }
        return found.flatMap { $0.split(separator: " ").last }.flatMap { Double($0) }
    }
}
