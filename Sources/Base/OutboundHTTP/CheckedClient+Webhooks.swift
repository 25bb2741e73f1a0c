import Basics
import Foundation

extension CheckedClient {
    /// Posts a CloudEvent in structured mode, signed as Standard Webhooks 1.0 specifies.
    ///
    /// - Returns: nil if the receiver has accepted the event.
    package func deliver(_ event: [UInt8], id: String, key: [UInt8], headers: [(String, String)] = []) async
        -> DeliveryFailure?
    {
        let timestamp = Int64(Date().timeIntervalSince1970)
        let signature = Digest.signature(of: Array("\(id).\(timestamp).".utf8) + event, key: key)
        let own = [
            ("Content-Type", "application/cloudevents+json"), ("webhook-id", id), ("webhook-timestamp", "\(timestamp)"),
            ("webhook-signature", "v1,\(Base64.encode(signature))"),
        ]
        do {
            try await notify(event, headers: own + headers)
            return nil
        } catch {
            return error
        }
    }
}
