import Dispatch
import Glibc

/// Why a request was not sent, or not accepted.
package struct DeliveryFailure: Error, Hashable, CustomStringConvertible {
    package let reason: String
    /// The receiver's response, if there was one.
    package var status: Int?
    package var retryAfter: Duration?

    package init(_ reason: String) { self.reason = String(reason.prefix(300)) }

    package var description: String { reason }
}

/// Which addresses and certificates a node accepts for its own requests.
package struct AddressRules: Sendable {
    /// Where the operator changes the rules, for messages.
    package enum Source: Sendable {
        case nodeOptions, alarmSettings, traceSettings
    }

    private static let addressLimit = 4

    /// The private networks that are allowed beside public addresses; nil allows every address.
    package var networks: [Network]?
    let authorityFile: String?
    private let source: Source

    package init(networks: [Network]?, authorityFile: String?, from source: Source) {
        (self.networks, self.authorityFile, self.source) = (networks, authorityFile, source)
    }

    var authoritySetting: String {
        switch source {
        case .nodeOptions: "--webhook-ca-file"
        case .alarmSettings: "'caFile'"
        case .traceSettings: "OTEL_EXPORTER_OTLP_CERTIFICATE"
        }
    }

    /// Nil if the address is allowed.
    package func refusal(of address: String) -> DeliveryFailure? {
        guard let networks, !Network.permits(text: address, allowing: networks) else { return nil }
        let advice =
            switch source {
            case .nodeOptions, .traceSettings: "Start every node with --webhook-allow-network \(address)"
            case .alarmSettings: "Add it to 'allowedNetworks'"
            }
        return DeliveryFailure("\(address) is not a public address. \(advice)")
    }

    /// The addresses of a host that requests may go to; none if it does not resolve.
    ///
    /// - Throws: if it has only addresses that are not allowed.
    package func addresses(of host: String) async throws(DeliveryFailure) -> [String] {
        // A stream, because waiting for one ends when the task is cancelled.
        let (results, result) = AsyncStream.makeStream(of: [String].self)
        DispatchQueue.global().async { result.yield(Self.resolve(host)) }
        let all = await results.first { _ in true } ?? []
        let allowed = all.filter { refusal(of: $0) == nil }
        if allowed.isEmpty, let failure = all.first.flatMap(refusal) { throw failure }
        return Array(allowed.prefix(Self.addressLimit))
    }

    private static func resolve(_ host: String) -> [String] {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, nil, &hints, &list) == 0, let first = list else { return [] }
        defer { freeaddrinfo(first) }
        return sequence(first: first) { $0.pointee.ai_next }.compactMap { entry -> String? in
            var text = [CChar](repeating: 0, count: 64)
            guard getnameinfo(entry.pointee.ai_addr, entry.pointee.ai_addrlen, &text, 64, nil, 0, NI_NUMERICHOST) == 0
            else { return nil }
            return String(nullTerminated: text)
        }
    }
}
