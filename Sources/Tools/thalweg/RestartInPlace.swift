import CommandLineClient
import Glibc

/// Restarts the server in the same process, without closing its port: clients wait instead of being refused, and a
/// service manager notices nothing.
struct RestartInPlace: Sendable {
    private static let variable = "THALWEG_INHERITED_SOCKET"
    private static let outageVariable = "THALWEG_OUTAGE_SECONDS"

    /// A second handle of the listening socket, which keeps it open when the server closes its own.
    private var socket: Int32?
    private var outageSeconds: Int64?
    /// Of the cluster's restart, which executes the installed program.
    var restartKey: String?

    /// Keeps no port open.
    ///
    /// - Parameter outageSeconds: how long the new program waits before it starts.
    init(outageSeconds: Int64? = nil) { self.outageSeconds = outageSeconds }

    /// Duplicates the socket that listens on this port; nil if there is none.
    init?(port: Int) {
        let listener = OwnProgram.descriptors.first { Self.listeningPort(of: $0) == port }
        guard let copy = listener.map({ dup($0) }), copy >= 0 else { return nil }
        socket = copy
    }

    /// The socket inherited from before the restart; nil at an ordinary start.
    static func takeSocket() -> Int32? {
        guard let text = getenv(variable), let socket = Int32(String(cString: text)) else { return nil }
        unsetenv(variable)
        _ = fcntl(socket, F_SETFD, FD_CLOEXEC)
        return socket
    }

    /// Whether the process lives in the sandbox of a systemd unit that has changed since.
    static var hasOutdatedUnit: Bool { getenv(variable) != nil && OwnProgram.current.changedUnit != nil }

    /// Returns at once at an ordinary start.
    static func awaitEndOfOutage() async {
        guard let text = getenv(outageVariable), let seconds = Int64(String(cString: text)) else { return }
        unsetenv(outageVariable)
        try? await Task.sleep(for: .seconds(seconds))
        // The earlier program's children, such as its runner, have ended with their input.
        while waitpid(-1, nil, WNOHANG) > 0 {}
    }

    /// Returns only by throwing.
    func perform() throws {
        if let socket { setenv(Self.variable, String(socket), 1) }
        if let outageSeconds { setenv(Self.outageVariable, String(outageSeconds), 1) }
        try OwnProgram.current.execute(forRestart: restartKey, keeping: socket)
    }

    private static func listeningPort(of descriptor: Int32) -> Int? {
        var (isListening, size) = (Int32(0), socklen_t(MemoryLayout<Int32>.size))
        guard getsockopt(descriptor, SOL_SOCKET, SO_ACCEPTCONN, &isListening, &size) == 0, isListening != 0 else {
            return nil
        }
        // Addresses of IPv4 and IPv6 both begin with the port; the rest is cut off.
        var (address, length) = (sockaddr(), socklen_t(MemoryLayout<sockaddr>.size))
        guard getsockname(descriptor, &address, &length) == 0 else { return nil }
        return Int(UInt8(truncatingIfNeeded: address.sa_data.0)) << 8
            | Int(UInt8(truncatingIfNeeded: address.sa_data.1))
    }
}
