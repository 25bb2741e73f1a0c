import CommandParsing
import FeatureKit
import OutboundHTTP
import System

/// Whether the node's requests follow `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`.
struct ProxyOptions: ParsableArguments {
    @Flag(
        inversion: .prefixedNo,
        help: .local("Follow HTTP_PROXY, HTTPS_PROXY and NO_PROXY. Default: yes.", traits: [.notInherited])
    )
    var useProxy: Bool?

    @Flag(
        help: .local(
            "Let the proxy resolve the names of webhooks. It must then refuse private addresses itself.",
            traits: [.inherited]
        )
    )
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
