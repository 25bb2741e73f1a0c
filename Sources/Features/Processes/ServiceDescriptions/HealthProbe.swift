import JSON

/// A GET request that tells whether a provider is available.
package struct HealthProbe: Hashable, Sendable {
    /// How many providers of one description may have one.
    static let limit = 1_000

    package let url: String
    /// In milliseconds.
    package let interval: Int64
    package let timeout: Int64
    /// How many requests in a row must fail before the provider counts as unhealthy.
    package let failures: Int

    /// Reads a provider's `health`, with that of its description as the default. Both are a URL, a path on the host of
    /// an HTTP provider, or an object that has one as `url`.
    ///
    /// - Returns: nil if there is nothing to request.
    init?(_ own: DocumentPart?, default shared: DocumentPart?, of offer: ServiceOffer) throws {
        if own?.value == .bool(false) { return nil }
        let parts = [own, shared].compactMap { $0 }
        for part in parts where part.value.stringValue == nil {
            try part.allow(["url", "interval", "timeout", "failures"])
        }
        func setting(_ key: String) -> DocumentPart? { parts.lazy.compactMap { $0[key] }.first }
        guard let address = parts.lazy.compactMap({ $0.value.stringValue == nil ? $0["url"] : $0 }).first else {
            if let own { throw own.fault("'url'", got: "none") }
            return nil
        }
        let text = try address.text()
        if !text.hasPrefix("/") {
            guard Self.origin(of: text) != nil else { throw address.fault("an HTTP URL, or a path") }
            url = text
        } else if offer.kind == .http, let origin = Self.origin(of: offer.target) {
            url = origin + text
        } else if let own {
            throw own.fault("a whole URL", advice: "A path needs a provider that has an HTTP URL")
        } else {
            return nil
        }
        interval = try setting("interval")?.duration(in: 100...86_400_000, "100ms to 1d") ?? 30_000
        timeout = try setting("timeout")?.duration(in: 100...60_000, "100ms to 1m") ?? 5_000
        let count = try setting("failures")?.integer() ?? 2
        if let part = setting("failures"), !(1...100).contains(count) { throw part.fault("a number from 1 to 100") }
        failures = Int(count)
    }

    /// The scheme and host of an HTTP URL.
    private static func origin(of url: String) -> String? {
        guard let scheme = ["http://", "https://"].first(where: url.hasPrefix) else { return nil }
        let host = url.dropFirst(scheme.count).prefix { !"/?#".contains($0) }
        return host.isEmpty ? nil : scheme + host
    }
}
