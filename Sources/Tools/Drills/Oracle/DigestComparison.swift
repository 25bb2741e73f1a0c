/// Compares the nodes' state digests. States keep changing after the load, as leases and messages expire, so only
/// digests of the same entry are comparable.
struct DigestComparison {
    /// By node, from the last poll: each group's digest and its entry. Nil for a node that reports none, or an old one.
    private(set) var digests: [String?] = []
    /// By group: the highest applied index at the first poll. Older digests do not count.
    private var floors: [Int64: Int64] = [:]
    /// Under other traffic the nodes may never report the same entry. Then their own comparison counts too.
    private let hasOtherTraffic: Bool

    init(hasOtherTraffic: Bool = false) { self.hasOtherTraffic = hasOtherTraffic }

    /// - Returns: whether all nodes report the same digests of the same entries, and these are recent enough.
    mutating func update(at views: [NodeView]) -> Bool {
        let replicas = views.flatMap(\.groups).filter { $0.role != .none }
        if self.floors.isEmpty {
            self.floors = Dictionary(replicas.map { ($0.group, $0.appliedIndex) }, uniquingKeysWith: max)
        }
        if self.hasOtherTraffic, views.allSatisfy({ !$0.groups.isEmpty }),
            replicas.allSatisfy({ $0.confirmedIndex ?? -1 >= self.floors[$0.group] ?? 0 })
        {
            self.digests = views.map { _ in "confirmed by the members" }
            return true
        }
        let told = views.map { view in
            // For a group that a node does not have, uses the first node that has it.
            view.groups.sorted { $0.group < $1.group }.map { own in
                own.role == .none && own.digest == nil ? replicas.first { $0.group == own.group } ?? own : own
            }
        }
        let texts = told.map { $0.compactMap { group in group.digest.map { "\($0) at entry \(group.entryOfDigest)" } } }
        let isRecent = told.map { $0.allSatisfy { $0.entryOfDigest >= self.floors[$0.group] ?? 0 } }
        self.digests = zip(texts, isRecent).map { $0.isEmpty || !$1 ? nil : $0.joined(separator: " / ") }
        return Set(self.digests).count == 1 && !isRecent.contains(false)
    }
}

extension NodeView.Group {
    /// Older versions do not report the index.
    fileprivate var entryOfDigest: Int64 { self.digestIndex ?? self.appliedIndex }
}
