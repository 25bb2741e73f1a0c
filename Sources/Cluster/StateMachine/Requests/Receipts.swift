package import Basics
import Records

/// The receipts of requests, and how far each gateway has finished its requests.
extension GroupState {
    package func answeredRequest(_ id: RequestID) throws -> AnsweredRequest? {
        switch id {
        case .client(let tenantID, let key):
            return try clientReceipt(tenantID, key).map { row in
                AnsweredRequest(id: id, commandHash: row.commandHash, receipt: row.receipt, answeredAt: row.answeredAt)
            }
        case .gateway(let gateway, let sequence):
            return try rows(SubmissionReceiptRecord.self).get(.init(gateway, sequence: sequence)).map { row in
                AnsweredRequest(id: id, commandHash: row.commandHash, receipt: row.receipt, answeredAt: row.answeredAt)
            }
        }
    }

    private func clientReceipt(_ tenantID: String, _ key: String) throws -> ClientReceiptRecord? {
        try rows(ClientReceiptRecord.self).scan(ClientReceiptRecord.key, [.text(key), .text(tenantID)], limit: 1).first
    }

    /// The lowest number of a request that this gateway may still send; 0 before it closed any.
    package func lowestOpenSubmission(_ gateway: GatewayID) throws -> UInt64 {
        try rows(GatewayRecord.self).get(.init(gateway)).map { UInt64(bitPattern: $0.lowestOpen) } ?? 0
    }

    /// The number of stored idempotency keys, computed from the positions, which have no gaps.
    package func clientRequestCount() throws -> Int {
        let receipts = rows(ClientReceiptRecord.self)
        guard let oldest = try receipts.scan(limit: 1).first,
            let newest = try receipts.scan(isReversed: true, limit: 1).first
        else { return 0 }
        return Int(newest.position.rawValue - oldest.position.rawValue + 1)
    }

    /// The time of one of a lane's oldest receipts. While that has not expired, nearly all others have not either.
    package func oldestRequestTime(_ lane: RequestLane) throws -> GroupTime? {
        guard lane == .client else { return try oldestOfGateways(lane).map(\.answeredAt).min() }
        return try rows(ClientReceiptRecord.self).scan(limit: 1).first?.answeredAt
    }

    /// The first receipt of each gateway of a lane.
    private func oldestOfGateways(_ lane: RequestLane) throws -> [SubmissionReceiptRecord] {
        let receipts = rows(SubmissionReceiptRecord.self)
        var found: [SubmissionReceiptRecord] = []
        var last: SubmissionReceiptRecord.ID?
        while let next = try receipts.scan(
            SubmissionReceiptRecord.lane,
            [.integer(Int64(lane.rawValue))],
            after: last,
            limit: 1
        ).first {
            found.append(next)
            last = .init(next.id.gateway, sequence: .max >> 1)
        }
        return found
    }

    // MARK: Changes

    /// Stores a receipt. An existing one keeps its time and gets the new content. The times of clients' receipts must
    /// not decrease, which group time guarantees.
    package func put(_ record: AnsweredRequest) throws {
        switch record.id {
        case .client(let tenantID, let key): try put(record, tenantID, key)
        case .gateway(let gateway, let sequence):
            let receipts = rows(SubmissionReceiptRecord.self)
            var receipt = SubmissionReceiptRecord.blank
            receipt.id = .init(gateway, sequence: sequence)
            receipt.commandHash = record.commandHash
            receipt.receipt = record.receipt
            receipt.answeredAt = record.answeredAt
            let isThere = try receipts.update(receipt.id) { row in
                row.commandHash = record.commandHash
                row.receipt = record.receipt
            }
            if !isThere { try receipts.insert(receipt) }
        }
    }

    private func put(_ record: AnsweredRequest, _ tenantID: String, _ key: String) throws {
        let receipts = rows(ClientReceiptRecord.self)
        if let known = try clientReceipt(tenantID, key) {
            try receipts.update(known.id) { row in
                row.commandHash = record.commandHash
                row.receipt = record.receipt
            }
            return
        }
        let last = try receipts.scan(isReversed: true, limit: 1).first?.position.rawValue ?? 0
        try receipts.insert(
            ClientReceiptRecord(
                position: Key(last + 1),
                tenantID: tenantID,
                idempotencyKey: key,
                commandHash: record.commandHash,
                receipt: record.receipt,
                answeredAt: record.answeredAt
            )
        )
    }

    /// Deletes a lane's receipts, oldest first, up to and including a time; in a gateway's lane, those before its first
    /// newer one. The number is limited, so that a day's worth does not block the group; the rest goes next time.
    package func removeAnsweredRequests(_ lane: RequestLane, through time: GroupTime) throws {
        guard lane != .client else {
            // Positions are in time order, so the scan ends at the first newer row.
            let receipts = rows(ClientReceiptRecord.self)
            return try removeFirst(
                receipts,
                { try receipts.scan(after: $0, limit: $1) },
                while: { $0.answeredAt <= time }
            )
        }
        let receipts = rows(SubmissionReceiptRecord.self)
        for oldest in try oldestOfGateways(lane) {
            let prefix = prefix(oldest.id.gateway)
            // Numbers are only roughly in time order: an old receipt after a newer one is deleted with that.
            try removeFirst(
                receipts,
                { try receipts.scan(SubmissionReceiptRecord.gateway, prefix, after: $0, limit: $1) },
                while: { $0.answeredAt <= time }
            )
        }
        let gateways = rows(GatewayRecord.self)
        for gateway in try gateways.scan(GatewayRecord.lane, [.integer(Int64(lane.rawValue))])
        where gateway.closedAt <= time + -StateLimits.gatewayMilliseconds {
            try gateways.remove(gateway.id)
        }
    }

    /// Deletes a gateway's receipts with lower numbers, and stores the number.
    package func closeSubmissions(_ gateway: GatewayID, below sequence: UInt64, at time: GroupTime) throws {
        let receipts = rows(SubmissionReceiptRecord.self)
        let prefix = prefix(gateway)
        let lowest = Int64(bitPattern: sequence)
        try removeFirst(
            receipts,
            { try receipts.scan(SubmissionReceiptRecord.gateway, prefix, after: $0, limit: $1) },
            while: { $0.id.sequence < lowest }
        )
        var record = GatewayRecord.blank
        record.id = .init(gateway)
        record.lowestOpen = lowest
        record.closedAt = time
        try rows(GatewayRecord.self).put(record)
    }

    private func prefix(_ gateway: GatewayID) -> [IndexValue] {
        [.integer(Int64(gateway.lane.rawValue)), .integer(Int64(bitPattern: gateway.incarnation))]
    }

    /// Removes rows from the first one on, at most `StateLimits.forgottenReceipts`.
    ///
    /// - Parameter next: returns up to the given number of rows after an id.
    private func removeFirst<Element: Record>(
        _ rows: Rows<Element>,
        _ next: (Element.ID?, Int) throws -> [Element],
        while isWanted: (Element) -> Bool
    ) throws {
        let page = 256
        var last: Element.ID?
        for _ in 0..<StateLimits.forgottenReceipts / page {
            let found = try next(last, page)
            for row in found {
                guard isWanted(row) else { return }
                try rows.remove(row.id)
            }
            if found.count < page { return }
            last = found.last?.id
        }
    }
}
