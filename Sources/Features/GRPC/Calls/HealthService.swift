import GRPCMessages
import Gateway
import HTTPAPI

/// Says whether this node takes commands, as `/thalweg/v1/ready` does. It needs no login.
struct HealthService {
    static let name = "grpc.health.v1.Health"
    private static let services = ["", GatewayService.name]

    var methods: [String: GRPCMethod] { ["Check": .unary(self.check), "Watch": .streaming(self.watch)] }

    func check(request: StandardHealthRequest, call: GRPCCall) async throws -> StandardHealthReport {
        let report = await Self.report(on: request.service, call)
        guard report.status != .serviceUnknown else {
            throw GRPCStatus(Problem.notFound("No service named \(Problem.quoted(request.service)) exists"))
        }
        return report
    }

    func watch(request: StandardHealthRequest, call: GRPCCall) async throws {
        var last: StandardHealthReport?
        while true {
            try call.checkInterruption()
            let report = await Self.report(on: request.service, call)
            if report != last { try await call.writer.send([report]) }
            last = report
            // Not a long wait: strangers could use those up. The stream makes way when the server is full.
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
