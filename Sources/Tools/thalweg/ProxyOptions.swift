import CommandParsing
import OutboundHTTP
import System

/// Whether the node's requests follow `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`.
struct ProxyOptions: ParsableArguments {
    @Flag(inversion: .prefixedNo, help: "Follow HTTP_PROXY, HTTPS_PROXY and NO_PROXY. Default: yes.")
    var useProxy: Bool?

    @Flag(help: "Let the proxy resolve the names of webhooks. It must then refuse private addresses itself.")
    var proxyChecksAddresses = false

    func apply(logger: Logger) {
        ProxySettings.current.checksAddresses = proxyChecksAddresses
        guard let summary = ProxySettings.current.summary else { return }
        guard useProxy ?? true else {
            ProxySettings.current = .none
            return
        }
        logger.notice("outbound requests use a proxy", metadata: ["proxies": "\(summary)"])
    }
}
