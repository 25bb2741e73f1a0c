import Glibc
import ProcessKit

/// Starts the servers that are measured.
struct ServerLauncher {
    /// Path of the executable `thalweg`.
    var executable: String
    /// Holds what the servers and the measurements write.
    var folder: TemporaryFolder
    /// Where the servers' standard error goes.
    let logPath: String
    /// The command that runs a cluster's nodes, if any, and how many times slower it makes their clocks.
    var wrapper: [String] = []
    var slowdown = 1.0
    /// The folder of a certificate with which single servers use TLS and require a login; nil for neither.
    var certificates: String?

    func newPath(_ name: String) -> String { self.folder.newPath(name) }

    /// Starts a server and waits until it announces its port.
    /// - Parameter data: a new folder if nil.
    /// - Parameter arguments: what follows `serve --data FOLDER --port 0`.
    func start(data: String? = nil, arguments: [String] = []) throws -> ServerProcess {
        var command = ["serve", "--data", data ?? self.newPath("data"), "--port", "0"] + arguments
        if let folder = self.certificates { command += Self.securityOptions(certificates: folder) }
        let server = try ServerProcess([self.executable] + command, logPath: self.logPath)
        server.endpoint.isEncrypted = self.certificates != nil
        return server
    }
}

/// A server started by this program, and ended by it.
final class ServerProcess {
    let process: ChildProcess
    /// How clients reach a single server.
    var endpoint: Endpoint

    init(_ command: [String], logPath: String) throws {
        self.process = try ClusterLauncher.launch(command, log: logPath)
        self.endpoint = Endpoint(port: try ClusterLauncher.port(of: self.process, log: logPath, seconds: 120))
    }

    deinit { self.stop() }

    var port: UInt16 { self.endpoint.port }
    var processID: pid_t { self.process.identifier }
    /// The monotonic time just before the process was made.
    var startTime: UInt64 { UInt64(self.process.startTime) }

    /// Stops the server, and kills it if it has not exited in time.
    func stop() {
        if self.process.isRunning, self.process.stop(seconds: 30) == .signaled(SIGKILL) {
            Progress.line("process \(self.processID) did not end by itself and was killed")
        }
    }
}
