import CommandParsing
import FeatureKit
import Glibc
package import System

enum NodeFault: String, CaseIterable {
    /// The node ends at once, as if killed, and starts again after some seconds.
    case crash
    /// The node stands still for some seconds, with its connections open.
    case silence
    /// The node hands over its groups, shuts down and starts again.
    case restart
    /// The drill is about to switch over. The cluster switches back when the drill has ended.
    case switchOver = "switch-over"
    /// The drill is about to stop the node's process by a signal. This only marks the alarm.
    case outside

    /// Why this node never does it; nil if it may.
    func obstacle(_ host: FaultHost?) -> String? {
        guard self != .outside else { return nil }
        guard host != nil else {
            return "Faults of drills are not allowed. Run 'thalweg settings set allow-drill-faults true --restart'"
        }
        guard self == .silence, getpid() == 1 else { return nil }
        return "The first process of a container cannot be stopped. Use 'docker run --init', 'init: true' in Compose, "
            + "or 'shareProcessNamespace: true' in the pod"
    }
}

/// The drills' options of `serve`.
package struct DrillFaultOptions: ParsableArguments, Sendable {
    @Flag(help: .setting("Let an administrator's drill crash, silence or restart this node, and switch sites."))
    package var allowDrillFaults = false

    package init() {}
}

/// What the server's process can do to itself. It is registered only if the operator allows faults.
package struct FaultHost: Sendable {
    private let logger: Logger
    private let restart: @Sendable () async -> Void
    private let crash: @Sendable (_ seconds: Int64) -> Void

    package init(
        logger: Logger,
        restart: @escaping @Sendable () async -> Void,
        crash: @escaping @Sendable (_ seconds: Int64) -> Void
    ) {
        self.logger = logger
        self.restart = restart
        self.crash = crash
    }

    func perform(_ fault: NodeFault, seconds: Int64) async {
        logger.warning("a drill injects a fault", metadata: ["fault": "\(fault.rawValue)", "seconds": "\(seconds)"])
        switch fault {
        case .crash: crash(seconds)
        case .restart: await restart()
        case .silence: standStill(seconds: Int(seconds))
        case .switchOver, .outside: break
        }
    }

    /// The kernel's timer continues the process, so nothing has to survive for that.
    private func standStill(seconds: Int) {
        // The timer repeats, in case it fires before the stop. The kernel repeats only a signal that is handled.
        signal(SIGCONT) { _ in }
        var event = sigevent()
        event.sigev_notify = Int32(SIGEV_SIGNAL)
        event.sigev_signo = SIGCONT
        var timer: timer_t?
        guard timer_create(CLOCK_MONOTONIC, &event, &timer) == 0 else { return logger.error("cannot create a timer") }
        defer { timer_delete(timer) }
        let first = timespec(tv_sec: seconds, tv_nsec: 0)
        let again = timespec(tv_sec: 1, tv_nsec: 0)
        var times = itimerspec(it_interval: again, it_value: first)
        guard timer_settime(timer, 0, &times, nil) == 0 else { return logger.error("cannot set a timer") }
        // Unlike `kill`, this returns only after the stop, so the timer is not deleted too early.
        raise(SIGSTOP)
    }
}
