import Glibc
import ProcessKit

/// HTTP/1.1 connections that stay idle after one request each. A Python process holds them, with or without TLS.
final class IdleConnections {
    /// If opening them takes long, the early ones send another request so that the server does not close them as idle.
    private static let script = """
        import socket, ssl, sys, time
        port, count, is_encrypted = map(int, sys.argv[1:])
        context = ssl._create_unverified_context()
        connections, asked = [], time.monotonic()
        def ask(connection):
            connection.sendall(b"GET /thalweg/v1/live HTTP/1.1\\r\\nHost: 127.0.0.1\\r\\n\\r\\n")
            answer = b""
            while not answer.endswith(b"live\\n"):
                piece = connection.recv(1024)
                assert piece, answer
                answer += piece
        for _ in range(count):
            connection = socket.create_connection(("127.0.0.1", port), 30)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connections.append(context.wrap_socket(connection) if is_encrypted else connection)
            ask(connections[-1])
            if time.monotonic() - asked > 40:
                asked = time.monotonic()
                for connection in connections:
                    ask(connection)
        print("open", flush=True)
        time.sleep(60)
        """

    private let process: ChildProcess

    /// Lets this process, and the servers that it starts from now on, have this many connections.
    ///
    /// - Returns: false if the system does not allow it.
    static func makeRoom(for count: Int) -> Bool {
        var limit = rlimit()
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        // A server keeps a quarter of its file handles for itself.
        guard getrlimit(resource, &limit) == 0, limit.rlim_max >= 2 * count else { return false }
        limit.rlim_cur = max(limit.rlim_cur, rlim_t(2 * count))
        return setrlimit(resource, &limit) == 0
    }

    /// Returns when all are open.
    init(count: Int, port: UInt16, isEncrypted: Bool, _ folder: TemporaryFolder) throws {
        let output = folder.newPath("idle")
        let arguments = ["python3", "-c", Self.script, "\(port)", "\(count)", isEncrypted ? "1" : "0"]
        self.process = try ChildProcess(arguments, errors: output)
        while Files.text(output) != "open\n" {
            guard self.process.isRunning else {
                throw BenchError("Expected \(count) connections, but got: \(Files.text(output)?.suffix(2_000) ?? "")")
            }
            try pause(seconds: 0.1)
        }
    }

    deinit { self.process.kill() }
}
