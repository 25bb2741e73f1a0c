package import Fleet
package import Gateway
import Synchronization

/// What the console asks of a node beyond the engine. Other clients may ask the same.
package struct ConsoleServices: Sendable {
    /// How this cluster stands on every page; nil leaves it to the console.
    package var name: String?
    package var colour: ClusterColour?
    /// Where browsers reach the nodes of this cluster: a page goes on at another one when its own is lost.
    package var addresses: [Origin] = []
    package var changes: (any ChangeGateway)?
    /// Nil for a node that may reach no other cluster.
    package var fleet: FleetBook?
    package var log: RecentLog?
    let seats = StreamSeats()

    package init() {}
}

/// The last lines that this process has logged.
package final class RecentLog: Sendable {
    private static let lineCount = 1_000
    private static let lineBytes = 2_000

    /// A ring, and how many lines there have been.
    private let state = Mutex<(lines: [String], count: Int)>(([], 0))

    package init() {}

    /// Keeps the beginning of a line, in place of the oldest one.
    package func add(_ line: [UInt8]) {
        let text = String(decoding: line.prefix(Self.lineBytes), as: UTF8.self)
        self.state.withLock { state in
            if state.count < Self.lineCount {
                state.lines.append(text)
            } else {
                state.lines[state.count % Self.lineCount] = text
            }
            state.count += 1
        }
    }

    /// Lines are counted from 1. Who is ahead has read an earlier process, and gets all there are.
    func lines(after number: Int) -> [(number: Int, text: String)] {
        self.state.withLock { state in
            let first = max(number > state.count ? 0 : number, state.count - state.lines.count)
            return (first..<state.count).map { ($0 + 1, state.lines[$0 % Self.lineCount]) }
        }
    }
}
