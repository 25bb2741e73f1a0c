import Gateway
import Synchronization

/// The last lines that this process has logged.
package final class RecentLog: Sendable {
    private static let lineCount = 1_000
    private static let lineBytes = 2_000

    /// A ring buffer, and the total number of lines.
    private let state = Mutex<(lines: [LogLine], count: Int)>(([], 0))

    package init() {}

    /// Stores a line, truncated, in place of the oldest one.
    package func add(_ bytes: [UInt8], level: String) {
        let text = String(decoding: bytes.prefix(Self.lineBytes), as: UTF8.self)
        state.withLock { state in
            let line = LogLine(number: state.count + 1, level: level, text: text)
            if state.count < Self.lineCount {
                state.lines.append(line)
            } else {
                state.lines[state.count % Self.lineCount] = line
            }
            state.count += 1
        }
    }

    /// A number beyond the last line comes from an earlier process, and gets all lines.
    func lines(after number: Int) -> [LogLine] {
        state.withLock { state in
            let first = max(number > state.count ? 0 : number, state.count - state.lines.count)
            return (first..<state.count).map { state.lines[$0 % Self.lineCount] }
        }
    }
}
