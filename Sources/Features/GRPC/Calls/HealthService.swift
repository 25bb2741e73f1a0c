import Gateway
import HTTPAPI

/// Reports whether this node takes commands, as `/thalweg/v1/ready` does. It needs no login.
struct HealthService {
    private static let services = ["", ZeebeGateway.name]

    func check(request: StandardHealthRequest, call: GRPCCall) async throws -> StandardHealthReport {
        let report = await Self.report(on: request.service, call)
        guard report.status != .serviceUnknown else {
            throw CallError(Problem.notFound("No service named \(Problem.quoted(request.service)) exists"))
        }
        return report
    }

    func watch(request: StandardHealthRequest, response: ResponseStream<StandardHealthReport>, call: GRPCCall)
        async throws
    {
        var last: StandardHealthReport.Status?
        while true {
            try call.checkInterruption()
            let report = await Self.report(on: request.service, call)
            if report.status != last { try await response.write([report]) }
            last = report.status
            // Not a long wait, because unauthenticated clients could exhaust those. The stream is evicted when the
            // server is full.
            try await Task.sleep(for: .seconds(1))
        }
    }

    private static func report(on service: String, _ call: GRPCCall) async -> StandardHealthReport {
        var report = StandardHealthReport()
        report.status = .serviceUnknown
        if Self.services.contains(service) {
            report.status = await call.stream.backend.status.notReadyReason() == nil ? .serving : .notServing
        }
        return report
    }
}
