import Synchronization

/// The outcomes of flipped bits, by round.
final class FlipTally: Sendable {
    enum Finding: String, CaseIterable, Sendable {
        /// Found by a scan, a search or the archiver, which verify page checksums.
        case files = "in its files"
        /// Found by the replica when it read a page, or by the others when they compared states.
        case work = "at work"
        /// The process exited rather than continue.
        case ended = "its process ended"
        case harmless
        case none = "not found"
    }

    struct Round: Sendable {
        var file: FlippedFile
        var isLeader: Bool
        var bits = 0
        var finding = Finding.none
        /// Seconds from the flip until it was detected, and until it was repaired.
        var found = 0.0
        var mended = 0.0
    }

    private let rounds = Mutex<[Round]>([])

    /// The kind of file whose turn it is.
    func next() -> FlippedFile {
        let all = FlippedFile.allCases
        return all[self.rounds.withLock { $0.count } % all.count]
    }

    var count: Int { self.rounds.withLock { $0.count } }

    func add(_ round: Round) { self.rounds.withLock { $0.append(round) } }

    /// A line for each kind of file.
    var table: [String] {
        let rounds = self.rounds.withLock { $0 }
        var lines = ["file          bits rounds  files  work ended harmless  found (median, longest)  sound again"]
        for file in FlippedFile.allCases {
            let own = rounds.filter { $0.file == file }
            guard !own.isEmpty else { continue }
            let counts = [Finding.files, .work, .ended, .harmless].map { finding in
                own.count { $0.finding == finding }
            }
            let met = own.filter { $0.finding != .harmless && $0.finding != .none }
            let cells = [
                Self.pad("\(own.reduce(0) { $0 + $1.bits })", 6), Self.pad("\(own.count)", 7),
                Self.pad("\(counts[0])", 7), Self.pad("\(counts[1])", 6), Self.pad("\(counts[2])", 6),
                Self.pad("\(counts[3])", 9), "  " + Self.times(met.map(\.found)), "  " + Self.times(met.map(\.mended)),
            ]
            lines.append(file.rawValue + String(repeating: " ", count: 12 - file.rawValue.count) + cells.joined())
        }
        return lines
    }

    private static func pad(_ text: String, _ width: Int) -> String {
        String(repeating: " ", count: max(0, width - text.count)) + text
    }

    private static func times(_ seconds: [Double]) -> String {
        let sorted = seconds.sorted()
        guard let longest = sorted.last else { return "–" }
        return "\(Figures.milliseconds(sorted[sorted.count / 2])), \(Figures.milliseconds(longest))"
    }
}

/// A node's damage metrics.
struct FlipMetrics: Sendable {
    var findings = 0.0
    /// Damage that is currently known.
    var present = 0.0
    var damages = 0.0
    var repairs = 0.0
    var passes = 0.0
}
