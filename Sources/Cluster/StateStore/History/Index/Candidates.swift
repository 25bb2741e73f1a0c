/// The instances of a partition that may pass a filter, in no order. One may occur twice.
struct Candidates {
    var indexed: [Int64]
    /// Those that the index lacks. Under peak load they are far more than a page.
    var pending: [Int64]

    var all: [Int64] { indexed + pending }

    /// The lowest or highest keys within a range.
    func first(_ count: Int, in range: (first: Int64, last: Int64), isDescending: Bool) -> [Int64] {
        var (found, range) = ([Int64](), range)
        func keepFirst() {
            found.sort { isDescending ? $0 > $1 : $0 < $1 }
            found.removeLast(max(0, found.count - count))
        }
        for keys in [indexed, pending] {
            // Keys mostly ascend, so starting at the wanted end soon excludes the others.
            for place in keys.indices {
                let key = keys[isDescending ? keys.count - 1 - place : place]
                guard key >= range.first, key <= range.last else { continue }
                found.append(key)
                guard found.count == 2 * count else { continue }
                keepFirst()
                if isDescending { range.first = found[count - 1] } else { range.last = found[count - 1] }
            }
        }
        keepFirst()
        return found
    }
}
