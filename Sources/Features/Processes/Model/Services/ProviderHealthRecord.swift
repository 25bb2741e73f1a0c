package import Records

/// A provider whose health probe does not succeed. The leader of group 0 reports it, and every group keeps a copy, so
/// that selections depend on replicated state alone.
package struct ProviderHealthRecord: Hashable, Sendable {
    package var key = Key(0)
    package var tenantID = ""
    /// `DESCRIPTION/PROVIDER`.
    package var offerID = ""
    /// The row counts only while the provider's probe has this URL.
    package var url = ""
    /// False if the nodes may not send the probe, which says nothing about the provider.
    package var isDown = false
    package var reason = ""

    package init(tenantID: String = "", offerID: String = "", url: String = "") {
        (self.tenantID, self.offerID, self.url) = (tenantID, offerID, url)
    }

    package func isAbout(sameProviderAs other: ProviderHealthRecord) -> Bool {
        tenantID == other.tenantID && offerID == other.offerID
    }
}

extension ProviderHealthRecord: Record {
    package static let table = Table(number: 234, name: "provider_health", key: ["healthKey"], since: 3)
    package static let blank = ProviderHealthRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("healthKey", &key)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("offerId", &offerID)
        try visitor.field("url", &url)
        try visitor.field("isDown", &isDown)
        try visitor.field("reason", &reason)
    }
}

extension RecordStore {
    package func providerHealth() throws -> [ProviderHealthRecord] {
        try rows(ProviderHealthRecord.self).scan(limit: .max)
    }
}
