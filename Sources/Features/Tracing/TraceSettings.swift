import Foundation
import OutboundHTTP
package import System

/// OpenTelemetry's standard environment variables.
package struct TraceSettings: Sendable {
    let target: WebTarget
    let headers: [(String, String)]
    let authorityFile: String?
    let resource: [(String, String)]
    package let serviceName: String

    /// Nil unless there is an endpoint. Other programs share these variables, so wrong ones do not stop the node.
    package init?(_ environment: [String: String], logger: Logger) {
        func variable(_ name: String) -> String? { environment["OTEL_" + name].flatMap { $0.isEmpty ? nil : $0 } }
        func exporter(_ name: String) -> String? {
            variable("EXPORTER_OTLP_TRACES_" + name) ?? variable("EXPORTER_OTLP_" + name)
        }
        let general = variable("EXPORTER_OTLP_ENDPOINT").map { $0 + ($0.hasSuffix("/") ? "" : "/") + "v1/traces" }
        guard let url = variable("EXPORTER_OTLP_TRACES_ENDPOINT") ?? general,
            variable("SDK_DISABLED")?.lowercased() != "true", variable("TRACES_EXPORTER") != "none"
        else { return nil }
        guard let target = WebTarget(url), target.login == nil, exporter("PROTOCOL") != "grpc",
            let headers = Self.pairs(exporter("HEADERS")), let resource = Self.pairs(variable("RESOURCE_ATTRIBUTES"))
        else {
            logger.error(
                """
                tracing is off: it needs an OTLP/HTTP endpoint like http://collector:4318, without a login, and lists \
                like a=1,b=2 as headers and resource attributes
                """
            )
            return nil
        }
        let nameKey = "service.name"
        serviceName = variable("SERVICE_NAME") ?? resource.last { $0.0 == nameKey }?.1 ?? "thalweg"
        self.resource = [(nameKey, serviceName)] + resource.filter { $0.0 != nameKey }
        (self.target, self.headers, authorityFile) = (target, headers, exporter("CERTIFICATE"))
        logger.notice("exporting traces", metadata: ["collector": "\(target.host):\(target.port)"])
    }

    /// Reads `a=1,b=2` with percent-encoded values; nil if that is not the form.
    private static func pairs(_ text: String?) -> [(String, String)]? {
        var pairs: [(String, String)] = []
        for item in (text ?? "").split(separator: ",") {
            let parts = item.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                .map { $0.trimmingCharacters(in: .whitespaces) }
            guard parts.count == 2, !parts[0].isEmpty, let value = parts[1].removingPercentEncoding else { return nil }
            pairs.append((parts[0], value))
        }
        return pairs
    }
}
