import ProcessKit

package struct DrillOptions: Sendable {
    /// The server's executable.
    package var executable: String
    /// This program, for workers and probes.
    package var ownExecutable: String
    /// The server's executable until a node is upgraded; nil for the same.
    package var olderExecutable: String?
    package var isShort = false
    /// Where the report goes.
    package var reportFolder: String
    /// Nil for a cluster of the drill's own.
    var rehearsal: Rehearsal?
    /// Plants one stale read, which the checker has to find.
    package var plantsStaleRead = false
    /// Leaves the nodes' folders where they are.
    package var keepsFolder = false
    /// The first node's client port; nil for any free one.
    package var firstPort: UInt16?
    /// Whether the cluster stays up after the drill until a signal arrives.
    package var stays = false

    package init(executable: String, ownExecutable: String, reportFolder: String) {
        self.executable = executable
        self.ownExecutable = ownExecutable
        self.reportFolder = reportFolder
    }
}

/// Set by SIGINT, SIGTERM and SIGHUP: the drill undoes its faults and exits.
package enum Interruption {
    static let signal = Latch()

    package static func install() {
        // The first access initializes the flag, which a signal handler must not do.
        _ = Self.signal.value
        SignalHandling.install { _ in Interruption.signal.set() }
    }
}
