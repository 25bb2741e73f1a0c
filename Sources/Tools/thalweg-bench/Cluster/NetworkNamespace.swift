import Glibc
import ProcessKit

/// A network namespace, named in /run/netns as `ip netns` does.
final class NetworkNamespace {
    private static let networkKind: Int32 = 0x4000_0000  // CLONE_NEWNET

    let name: String

    init(_ name: String) throws {
        self.name = name
        try CommandResult.require(["ip", "netns", "add", name])
    }

    deinit { self.remove() }

    /// Runs `ip`, `tc` or another command in the network.
    func run(_ command: String) throws {
        let words = ["ip", "netns", "exec", self.name] + command.split(separator: " ").map { String($0) }
        try CommandResult.require(words)
    }

    /// Runs `body` with this thread in the network: sockets and processes made there belong to it.
    func within<Value>(_ body: () throws -> Value) throws -> Value {
        let own = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)
        let other = open("/run/netns/\(self.name)", O_RDONLY | O_CLOEXEC)
        defer {
            if own >= 0 { close(own) }
            if other >= 0 { close(other) }
        }
        guard own >= 0, other >= 0, GNUFunctions.setNamespace(other, kind: Self.networkKind) else {
            throw BenchError.system("enter the network '\(self.name)'")
        }
        defer {
            // Otherwise everything after this would run in the wrong namespace.
            if !GNUFunctions.setNamespace(own, kind: Self.networkKind) {
                fatalError("Expected to leave the network '\(self.name)' again")
            }
        }
        return try body()
    }

    private func remove() {
        // This also removes its interfaces, and must run even after an interruption.
        let process = try? ChildProcess(["ip", "netns", "delete", self.name], errors: "/dev/null")
        _ = process?.waitForEnd(seconds: 30)
    }
}
