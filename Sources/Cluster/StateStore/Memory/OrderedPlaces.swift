/// Row positions in key order, in chunks short enough for cheap insertion.
struct OrderedPlaces {
    struct Entry {
        var key: IndexKey
        /// Where the row is.
        var place: Int
    }

    private static let longestPiece = 64

    /// None of them is empty.
    private var pieces: [[Entry]] = []
    /// The chunk that was changed last, where the next key probably belongs too. Only a hint, and may be out of range.
    private var likelyPiece = 0

    var isEmpty: Bool { pieces.isEmpty }

    mutating func insert(_ key: IndexKey, place: Int) {
        let entry = Entry(key: key, place: place)
        guard let last = pieces.last?.last else { return pieces.append([entry]) }
        // Keys grow with time.
        if last.key < key {
            let end = pieces.count - 1
            if pieces[end].count >= Self.longestPiece {
                pieces.append([])
                pieces[end + 1].reserveCapacity(Self.longestPiece + 1)
            }
            likelyPiece = pieces.count - 1
            pieces[likelyPiece].append(entry)
            return
        }
        let piece = self.piece(of: key)
        likelyPiece = piece
        pieces[piece].insert(entry, at: Self.position(of: key, in: pieces[piece]))
        guard pieces[piece].count > Self.longestPiece else { return }
        let half = pieces[piece].count / 2
        pieces.insert(Array(pieces[piece][half...]), at: piece + 1)
        pieces[piece].removeSubrange(half...)
    }

    mutating func remove(_ key: IndexKey) {
        guard !pieces.isEmpty else { return }
        let piece = self.piece(of: key)
        likelyPiece = piece
        let position = Self.position(of: key, in: pieces[piece])
        guard position < pieces[piece].count, pieces[piece][position].key == key else { return }
        if pieces[piece].count == 1 { pieces.remove(at: piece) } else { pieces[piece].remove(at: position) }
    }

    /// The entries in a range, in their order or the reverse one, at most `limit`.
    func entries(_ range: ClosedRange<IndexKey>, isReversed: Bool, limit: Int) -> [Entry] {
        guard !pieces.isEmpty else { return [] }
        var found: [Entry] = []
        if isReversed {
            var piece = self.piece(of: range.upperBound)
            while piece >= 0, found.count < limit {
                for entry in pieces[piece].reversed() where entry.key <= range.upperBound {
                    guard entry.key >= range.lowerBound, found.count < limit else { return found }
                    found.append(entry)
                }
                piece -= 1
            }
        } else {
            var piece = self.piece(of: range.lowerBound)
            var position = Self.position(of: range.lowerBound, in: pieces[piece])
            while piece < pieces.count, found.count < limit {
                for entry in pieces[piece][position...] {
                    guard entry.key <= range.upperBound, found.count < limit else { return found }
                    found.append(entry)
                }
                piece += 1
                position = 0
            }
        }
        return found
    }

    /// Visits the positions in a range, in order, without copying their keys.
    @inline(__always)
    func visitPlaces(in range: ClosedRange<IndexKey>, _ take: (Int) -> Void) {
        guard !pieces.isEmpty else { return }
        let first = piece(of: range.lowerBound)
        var begin = Self.position(of: range.lowerBound, in: pieces[first])
        for piece in first..<pieces.count {
            for position in begin..<pieces[piece].count {
                if range.upperBound < pieces[piece][position].key { return }
                take(pieces[piece][position].place)
            }
            begin = 0
        }
    }

    /// The last chunk that starts at or before the key; the first one if none does.
    private func piece(of key: IndexKey) -> Int {
        if likelyPiece < pieces.count, !(key < pieces[likelyPiece][0].key),
            likelyPiece + 1 == pieces.count || key < pieces[likelyPiece + 1][0].key
        {
            return likelyPiece
        }
        var (low, high) = (0, pieces.count)
        while high - low > 1 {
            let middle = (low + high) / 2
            if key < pieces[middle][0].key { high = middle } else { low = middle }
        }
        return low
    }

    /// The position of the first entry at or after the key.
    private static func position(of key: IndexKey, in piece: [Entry]) -> Int {
        var (low, high) = (0, piece.count)
        while low < high {
            let middle = (low + high) / 2
            if piece[middle].key < key { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
