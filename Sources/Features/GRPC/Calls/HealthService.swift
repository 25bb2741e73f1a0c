import GRPCCore
import GRPCMessages
import Gateway
import HTTPAPI

/// Reports whether this node takes commands, as `/thalweg/v1/ready` does. It needs no login.
struct HealthService: StandardHealth.SimpleServiceProtocol {
    private static let services = ["", ZeebeGateway.descriptor.fullyQualifiedService]

    func check(request: StandardHealthRequest, context: ServerContext) async throws -> StandardHealthReport {
        let report = await Self.report(on: request.service, context.call)
        guard report.status != .serviceUnknown else {
            throw RPCError(Problem.notFound("No service named \(Problem.quoted(request.service)) exists"))
        }
        return report
    }

    func watch(request: StandardHealthRequest, response: RPCWriter<StandardHealthReport>, context: ServerContext)
        async throws
    {
        var last: StandardHealthReport?
        while true {
            try context.call.checkInterruption()
            let report = await Self.report(on: request.service, context.call)
            if report != last { try await response.write(report) }
            last = report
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
