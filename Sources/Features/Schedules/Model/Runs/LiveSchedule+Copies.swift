import Basics
import Records
import StateMachine

extension DeliveryRecord {
    /// The value of `content` for an event.
    static func content(_ bytes: [UInt8]) -> String { String(Digest.hexadecimal(Digest.of(bytes)).prefix(32)) }
}

/// Tells a copy from another event with the same id. Senders reuse ids, so only the user may let an id alone decide.
extension LiveSchedule {
    /// A sender repeats at most what it has not seen confirmed.
    private static let comparedDeliveries = 1_000

    /// Whether deliveries can store their content.
    var comparesContent: Bool { transaction.featureLevel >= 6 }

    /// The remembered events with this id that an event may be a copy of, the latest first.
    ///
    /// - Parameter mayBeLate: whether it can repeat another than the latest. Otherwise it may undo the latest.
    func deliveries(of id: String, mayBeLate: Bool) throws -> [DeliveryRecord] {
        let values: [IndexValue] = [.key(row.key), .text(id)]
        let limit = mayBeLate ? Self.comparedDeliveries : 1
        let found = try state.rows(DeliveryRecord.self)
            .scan(DeliveryRecord.identified, values, isReversed: true, limit: limit)
        transaction.work += found.count / 16
        return found.filter { $0.repeatsUntil > now }
    }

    /// Queues the run of a webhook or a message, unless its event is a copy.
    ///
    /// - Parameters:
    ///   - content: nil if the id alone decides.
    ///   - checkRoom: may reject an event that is no copy.
    func admitOnce(
        _ run: RunRecord,
        content: [UInt8]?,
        remembering seconds: Int64,
        orderKey: String? = nil,
        checkRoom: () throws -> Void = {}
    )
        throws -> ScheduleAnswer.Outcome
    {
        let digest = comparesContent ? content.map(DeliveryRecord.content) : nil
        let known = try deliveries(of: run.runID, mayBeLate: digest != nil)
        guard !known.contains(where: { digest == nil || $0.content == nil || $0.content == digest }) else {
            try noteRepetition(run)
            return .duplicate
        }
        try checkRoom()
        var own = run
        if let digest, !known.isEmpty { own.runID += "#" + digest.prefix(12) }
        let key = try admit(own, orderKey: orderKey)
        // A message that was skipped may be published again.
        guard key != nil || run.cause == .webhook else { return .skipped }
        var delivery = DeliveryRecord(key: key ?? transaction.newKey(), scheduleKey: row.key, runID: run.runID)
        delivery.content = digest
        delivery.repeatsUntil = now + seconds * 1_000
        delivery.expiresAt = delivery.repeatsUntil
        try transaction.emit(DeliverySaved(delivery))
        return key == nil ? .skipped : .created
    }
}
