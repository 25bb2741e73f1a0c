/// Buffers one attempt's log for the cluster. It keeps the start and the end, however much is written.
package struct LogBuffer: Sendable {
    package enum Stream: String, CaseIterable, Sendable {
        case output = "OUTPUT"
        case errors = "ERRORS"
        case note = "NOTE"
        case progress = "PROGRESS"
    }

    /// Whole lines, where they are short enough.
    package struct Entry: Equatable, Sendable {
        package let sequence: Int
        package let stream: Stream
        package let text: String
    }

    static let headBytes = 1 << 20
    /// Of each stream, so that a flood of output does not push out the error.
    static let tailBytes = 32 << 10
    private static let entryBytes = 16 << 10
    /// What an entry costs beside its text: a slow trickle of lines is bounded, too.
    private static let entryCost = 64
    private static let batchCount = 16

    private let start: Int64
    private var room = LogBuffer.headBytes
    private var waiting: [Stream: [UInt8]] = [:]
    private var tails: [Stream: [UInt8]] = [:]
    /// The number of bytes after the head.
    private var surplus = 0
    private var hasSaidFull = false
    private var progress: String?
    private var nextProgress: Int64 = 0
    private var sequence = 0
    private var unsent: [Entry] = []

    /// - Parameter start: in milliseconds, by the clock of `seal`.
    init(start: Int64) { self.start = start }

    mutating func append(_ bytes: [UInt8], to stream: Stream) {
        let taken = max(0, min(room, bytes.count))
        room -= taken
        waiting[stream, default: []] += bytes[..<taken]
        guard taken < bytes.count else { return }
        surplus += bytes.count - taken
        tails[stream, default: []].append(bytes[taken...], keepingLast: Self.tailBytes)
    }

    /// Whether more was written than the head takes.
    var isFull: Bool { surplus > 0 || hasSaidFull }

    /// Only the latest is kept.
    mutating func setProgress(_ text: String) { progress = String(decoding: text.utf8.prefix(200), as: UTF8.self) }

    /// Turns the buffered text into entries.
    mutating func seal(at now: Int64, isLast: Bool) {
        for stream in Stream.allCases {
            let bytes = waiting[stream] ?? []
            // The rest of a line may still come.
            let whole = isLast || room <= 0 ? bytes.count : bytes.lastIndex(of: 10).map { $0 + 1 } ?? 0
            add(bytes[..<whole], stream)
            waiting[stream] = Array(bytes[whole...])
        }
        if let text = progress, isLast || now >= nextProgress {
            add(Array("\(text)\n".utf8)[...], .progress)
            // The interval grows with the job's age, so that a job of weeks has only some hundred entries.
            (progress, nextProgress) = (nil, now + max(1_000, (now - start) / 50))
        }
        if isLast {
            sealTails()
        } else if surplus > 0, !hasSaidFull {
            hasSaidFull = true
            add(Array("The log has reached 1 MiB. Its last lines follow when the attempt ends.\n".utf8)[...], .note)
        }
    }

    private mutating func sealTails() {
        let omitted = surplus - tails.values.reduce(0) { $0 + $1.count }
        if omitted > 0 {
            add(Array("\(omitted) bytes of the log are left out here; --whole shows them.\n".utf8)[...], .note)
        }
        for stream in Stream.allCases { add((tails[stream] ?? [])[...], stream) }
        (tails, surplus) = ([:], 0)
    }

    private mutating func add(_ bytes: ArraySlice<UInt8>, _ stream: Stream) {
        var rest = bytes
        while !rest.isEmpty {
            var piece = rest.prefix(Self.entryBytes)
            if piece.count < rest.count {
                // Splits after a line, or else before a character.
                let end =
                    piece.lastIndex(of: 10).map { $0 + 1 }
                    ?? piece[(piece.endIndex - 4)...].lastIndex { $0 & 0xC0 != 0x80 }
                piece = piece[..<(end ?? piece.endIndex)]
            }
            rest = rest[piece.endIndex...]
            sequence += 1
            room -= Self.entryCost
            // Searches take a NUL for the end of a text.
            let text = String(decoding: piece.contains(0) ? piece.map { $0 == 0 ? 32 : $0 }[...] : piece, as: UTF8.self)
            unsent.append(Entry(sequence: sequence, stream: stream, text: text))
        }
    }

    var batch: [Entry] { Array(unsent.prefix(Self.batchCount)) }

    mutating func forget(through sequence: Int) { unsent.removeAll { $0.sequence <= sequence } }
}

extension [UInt8] {
    /// By copying memory: gigabytes come this way, and `suffix` may take them one byte at a time.
    package mutating func append(_ bytes: ArraySlice<UInt8>, keepingLast limit: Int) {
        append(contentsOf: bytes)
        if count > limit { self = Array(self[(count - limit)...]) }
    }
}
