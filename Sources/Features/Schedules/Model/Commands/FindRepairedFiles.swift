import JSON
package import Records
package import StateMachine

/// A node asks which files in `.failed` have completed since, because their runs were run again. It changes nothing.
/// The result is a `WatchAnswer` with a list of claims.
package struct FindRepairedFiles: ScheduleCommand {
    package static let number: UInt16 = 1_577
    package static let name = "FIND_REPAIRED_FILES"
    package static let since: FeatureLevel = 6
    package static let blank = Self(ScheduleAddress(), claims: [])

    package var target: ScheduleAddress
    private var claims: [String]

    package init(_ target: ScheduleAddress, claims: [String]) { (self.target, self.claims) = (target, claims) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.list("claims", &claims)
    }

    package var lane: RequestLane { .local }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let deliveries = transaction.state.rows(DeliveryRecord.self)
        let repaired = try claims.filter {
            try deliveries.scan(DeliveryRecord.claimed, [.text($0)], limit: 1).first?.outcome == .completed
        }
        transaction.work += claims.count / 8
        return .content(WatchAnswer(.array(repaired.map { .string($0) })))
    }

    package static func claims(in answer: Answer) -> Set<String> {
        let list = answer.as(WatchAnswer.self).flatMap { try? JSONParser.parse($0.json) }?.arrayValue
        return Set(list?.compactMap(\.stringValue) ?? [])
    }
}
