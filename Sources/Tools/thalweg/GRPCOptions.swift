import CommandLineClient
import CommandParsing
import FeatureKit
import GRPCGateway
import HTTPAPI
import Node
import System

/// The options of the gRPC gateway.
struct GRPCOptions: ParsableArguments {
    @Option(
        help: .local(
            "Serve the Zeebe gateway protocol on this port, usually 26500. 0 takes any free port.",
            valueName: "port",
            within: 0...65_535,
            traits: [.leadsFamily, .port, .compared(.presence)]
        )
    )
    var grpcPort: Int?

    @Option(
        help: .local(
            "The most unfinished jobs that a stream gives a fast worker.",
            valueName: "count",
            within: 1...1_000
        )
    )
    var grpcStreamJobs = 100

    /// Call it before the node starts.
    func checkPort(beside api: HTTPAPIConfiguration) throws {
        guard let grpcPort, grpcPort != 0 else { return }
        guard grpcPort != api.port else { throw ValidationError("--grpc-port and --port must differ.") }
        if let obstacle = PortProbe.obstacle(host: api.host, port: grpcPort) {
            throw ServeFailure("thalweg cannot listen on --grpc-port \(grpcPort): \(obstacle)")
        }
    }

    /// Nil without `--grpc-port`.
    func service(beside server: any APIServer, logger: Logger) -> GRPCService? {
        grpcPort.map { port in
            GRPCService(beside: server, port: port, jobsPerStream: grpcStreamJobs) {
                logger.notice("serving gRPC", metadata: ["port": "\($0)"])
            }
        }
    }
}
