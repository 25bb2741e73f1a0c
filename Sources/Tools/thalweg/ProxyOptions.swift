import CommandParsing
import Glibc
import Logs
import Node
import OutboundHTTP
import StateMachine

/// Whether the node's requests follow `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`.
struct ProxyOptions: ParsableArguments {
    /// Marks a data folder whose node had those variables while releases up to 0.2.0 ignored them.
    private static let markName = "proxy-ignored"
    private static let firstLevelWithProxies: FeatureLevel = 3

    @Flag(
        inversion: .prefixedNo,
        help: """
            Follow HTTP_PROXY, HTTPS_PROXY and NO_PROXY. Default: yes, unless they were already set when this node was \
            upgraded from 0.2.0 or earlier.
            """
    )
    var useProxy: Bool?

    @Flag(help: "Let the proxy resolve the names of webhooks. It must then refuse private addresses itself.")
    var proxyChecksAddresses = false

    /// Call it before the node starts, which raises the folder's feature level.
    func apply(data: String, logger: Logger) throws {
        ProxySettings.current.checksAddresses = proxyChecksAddresses
        guard let summary = ProxySettings.current.summary else { return }
        if try useProxy ?? !Self.wasIgnored(in: data) {
            return logger.notice("outbound requests use a proxy", metadata: ["proxies": "\(summary)"])
        }
        ProxySettings.current = .none
        guard useProxy == nil else { return }
        logger.warning(
            "the proxy is ignored, as before the upgrade; choose --use-proxy or --no-use-proxy",
            metadata: ["proxies": "\(summary)"]
        )
    }

    private static func wasIgnored(in data: String) throws -> Bool {
        if access("\(data)/\(markName)", F_OK) == 0 { return true }
        guard access("\(data)/state", F_OK) == 0,
            try FolderLevel(of: data, supported: FeatureLevel(.max)).level < firstLevelWithProxies
        else { return false }
        try DataFolder.writeDurably("", to: markName, in: data)
        return true
    }
}
