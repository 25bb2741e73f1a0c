import Basics
import CJobs

/// The complete output of one attempt, compressed and sent to a node only if it exceeds the replicated log
/// (`docs/internals/runners.md`). Lines of the streams are in the order in which they were completed.
package struct WholeLog: Sendable {
    /// What one request carries.
    package struct Piece: Equatable, Sendable {
        /// Where its text begins in the log, and how long it is.
        package let offset: Int
        package var length: Int
        /// Of Zstandard. One without text ends the log.
        package var frames: [UInt8]
    }

    private static let frameBytes = 1 << 20
    /// A longer line does not wait for its end.
    private static let lineBytes = 256 << 10
    private static let pieceLimit = 8

    private var isWanted = false
    private var isOver = false
    private var openLines: [LogBuffer.Stream: [UInt8]] = [:]
    private var text: [UInt8] = []
    private var offset = 0
    private var unsent: [Piece] = []
    /// Whether the first of them may have arrived. It must not change then.
    private var isOnItsWay = false

    /// Whether the writer has to wait.
    var isBehind: Bool { unsent.count >= Self.pieceLimit }

    var hasPieces: Bool { !unsent.isEmpty }

    /// - Parameter isWanted: whether the log has become too long to be replicated.
    mutating func append(_ bytes: [UInt8], to stream: LogBuffer.Stream, isWanted: Bool) {
        self.isWanted = self.isWanted || isWanted
        var line = openLines.removeValue(forKey: stream) ?? []
        let whole =
            line.count + bytes.count > Self.lineBytes ? bytes.count : cjobs_find_last(bytes, bytes.count, 10) + 1
        if whole > 0 {
            if stream == .note { text += Array("-- ".utf8) }
            text += exchange(&line, with: [])
            text += bytes[..<whole]
        }
        openLines[stream] = line + bytes[whole...]
        if text.count >= Self.frameBytes, self.isWanted { seal() }
    }

    /// The oldest piece that no node has stored yet.
    mutating func next(isLast: Bool) -> Piece? {
        guard isWanted else { return nil }
        if isLast, !exchange(&isOver, with: true) {
            for line in LogBuffer.Stream.allCases.compactMap({ openLines[$0] }) where !line.isEmpty {
                text += line + [10]
            }
            if !text.isEmpty { seal() }
            seal()
        }
        if unsent.isEmpty, !text.isEmpty { seal() }
        isOnItsWay = !unsent.isEmpty
        return unsent.first
    }

    /// Drops the piece that `next` returned, which has arrived or never will.
    mutating func forget() { if exchange(&isOnItsWay, with: false) { unsent.removeFirst() } }

    private mutating func seal() {
        let frame = FrameStream.frame(of: text)
        if unsent.count > (isOnItsWay ? 1 : 0), unsent[unsent.count - 1].frames.count + frame.count <= Self.frameBytes {
            unsent[unsent.count - 1].length += text.count
            unsent[unsent.count - 1].frames += frame
        } else {
            unsent.append(Piece(offset: offset, length: text.count, frames: frame))
        }
        offset += text.count
        text.removeAll(keepingCapacity: true)
    }

    /// The lines of a text that have these bytes.
    package static func lines(of text: [UInt8], with wanted: [UInt8]) -> [UInt8] {
        text.withUnsafeBytes { buffer in
            var (lines, start) = ([UInt8](), 0)
            while let base = buffer.baseAddress, start < buffer.count,
                case let found = cjobs_find(base + start, buffer.count - start, wanted, wanted.count), found >= 0
            {
                let first = start + cjobs_find_last(base + start, found, 10) + 1
                let rest = cjobs_find(base + start + found, buffer.count - start - found, "\n", 1)
                start = rest < 0 ? buffer.count : start + found + rest + 1
                lines += text[first..<start]
                if rest < 0 { lines.append(10) }
            }
            return lines
        }
    }
}
