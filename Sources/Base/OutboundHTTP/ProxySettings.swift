import Basics
import Foundation
import Synchronization

/// The proxies of `HTTP_PROXY` and `HTTPS_PROXY`, with the exceptions of `NO_PROXY`.
package struct ProxySettings: Sendable {
    struct Server: Hashable {
        let host: String
        let port: Int
        /// The value of `Proxy-Authorization`.
        let login: String?

        /// People do not escape passwords. A URL parser would end the host at a `/`, `?` or `#` in one, and the log
        /// would show the part before it.
        init?(_ address: String) {
            let hasScheme = address.prefix(7).lowercased() == "http://"
            let rest = address.dropFirst(hasScheme ? 7 : 0)
            let end = rest.lastIndex(of: "@")
            guard hasScheme || !rest.drop(while: { $0 != ":" }).hasPrefix("://"),
                let target = WebTarget("http://" + (end.map { rest[$0...].dropFirst() } ?? rest))
            else { return nil }
            (host, port) = (target.host, target.port)
            login = end.map { end in
                let written = String(rest[..<end]) + (rest[..<end].contains(":") ? "" : ":")
                return "Basic " + Base64.encode(text: written.removingPercentEncoding ?? written)
            }
        }

        var url: String { "http://\(WebTarget.bracketed(host)):\(port)" }
    }

    package static let none = ProxySettings([:])
    private static let shared = Mutex(ProxySettings(ProcessInfo.processInfo.environment))

    /// For the requests of this process. A server may replace them before it sends any.
    package static var current: ProxySettings {
        get { shared.withLock { $0 } }
        set { shared.withLock { $0 = newValue } }
    }

    /// Whether the operator relies on the proxy to keep requests away from private addresses.
    package var checksAddresses = false
    /// By the name of the variable.
    private var addresses: [String: String] = [:]
    private let exceptions: [String]

    package init(_ environment: [String: String]) {
        func variable(_ name: String) -> String? {
            [environment[name.lowercased()], environment[name]].compactMap { $0 }.first { !$0.isEmpty }
        }
        exceptions = (variable("NO_PROXY") ?? "").lowercased().split { $0 == "," || $0.isWhitespace }.map { String($0) }
        for name in ["HTTP_PROXY", "HTTPS_PROXY"] { addresses[name] = variable(name) }
    }

    /// The variables that are set, with their proxies but without passwords; nil if there are none.
    package var summary: String? {
        let parts = addresses.sorted { $0.key < $1.key }.map { "\($0.key)=\(Server($0.value)?.url ?? "(invalid)")" }
        return parts.isEmpty ? nil : parts.joined(separator: " ")
    }

    /// The variable that routes a request; nil if it goes directly.
    package func variable(for target: WebTarget) -> String? {
        let name = target.isSecure ? "HTTPS_PROXY" : "HTTP_PROXY"
        return addresses[name] == nil || exceptions.contains { Self.matches($0, target) } ? nil : name
    }

    /// - Throws: if the request needs a proxy whose address is invalid. It must not go around the proxy instead.
    func server(for target: WebTarget) throws(OutboundFailure) -> Server? {
        guard let name = variable(for: target) else { return nil }
        guard let server = addresses[name].flatMap(Server.init) else {
            throw .unsent(.invalid("\(name) is invalid. Set it like http://proxy.example.com:3128"))
        }
        return server
    }

    private static func matches(_ exception: String, _ target: WebTarget) -> Bool {
        if exception == "*" { return true }
        if let network = Network(exception.filter { $0 != "[" && $0 != "]" }), !exception.contains("]:") {
            return network.contains(address: target.host)
        }
        let domain = String(exception.drop { $0 == "*" || $0 == "." })
        return [target.host, target.authority].map { $0.lowercased() }.contains {
            $0 == domain || $0.hasSuffix("." + domain)
        }
    }
}
