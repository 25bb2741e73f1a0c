import CCurl
import Glibc
import Networking
import Synchronization

/// Joins libcurl to the loop that carries all outgoing HTTP of the process. That loop is its own, so that handshakes
/// and downloads do not delay the server's clients.
///
/// Everything that uses libcurl runs within `execute`, `after` or a watcher. Each ends with `settle`, which does what
/// libcurl's callbacks may not do themselves.
///
/// `@unchecked Sendable`: it is used only on its loop, apart from `execute`.
final class CurlDriver: @unchecked Sendable {
    /// A descriptor that libcurl uses.
    final class Socket {
        fileprivate let watcher: DescriptorWatcher
        fileprivate let isOurs: Bool
        fileprivate var wanted: DescriptorWatcher.Events = []
        /// Set between requests, when libcurl does not watch it.
        fileprivate var onDisturbance: (() -> Void)?

        fileprivate init(_ watcher: DescriptorWatcher, isOurs: Bool) {
            self.watcher = watcher
            self.isOurs = isOurs
        }
    }

    private static let instance = Mutex<CurlDriver?>(nil)

    let loop: EventLoop
    private(set) var multi: OpaquePointer?
    private var sockets: [Int32: Socket] = [:]
    /// Watchers and the timer change only in `settle`, since most changes are undone by then.
    private var changed: [Socket] = []
    private var newDelay: Int?
    private var timer: LoopTimer?
    private var receivers: [OutboundConnection] = []

    static func shared() throws(OutboundFailure) -> CurlDriver {
        try instance.withLock { instance throws(OutboundFailure) in
            if let instance { return instance }
            let driver = try CurlDriver()
            instance = driver
            return driver
        }
    }

    private init() throws(OutboundFailure) {
        guard ccurl_load() else {
            throw .unsent(.invalid("libcurl cannot be loaded. Install it, on Debian as the package libcurl4"))
        }
        do { loop = try EventLoop(name: "outbound") } catch { throw .unsent(.invalid("\(error)")) }
        multi = ccurl_multi_open(
            ccurl_multi_events(
                context: Unmanaged.passRetained(self).toOpaque(),
                watch: { CurlDriver.at($0)?.watch($1, reads: $2, writes: $3) },
                schedule: { CurlDriver.at($0)?.newDelay = $1 }
            )
        )
        guard multi != nil else { throw .unsent(.invalid("libcurl cannot be started")) }
        loop.start()
    }

    private static func at(_ context: UnsafeMutableRawPointer?) -> CurlDriver? {
        context.map { Unmanaged.fromOpaque($0).takeUnretainedValue() }
    }

    /// From any thread.
    func execute(_ work: @escaping @Sendable () -> Void) {
        loop.execute {
            work()
            self.settle()
        }
    }

    func after(_ delay: Duration, _ work: @escaping () -> Void) -> LoopTimer {
        loop.after(delay) {
            work()
            self.settle()
        }
    }

    /// Calls its `didReceive` once libcurl has returned.
    func noteReceiver(_ connection: OutboundConnection) {
        if receivers.last !== connection { receivers.append(connection) }
    }

    private func settle() {
        var result = ccurl_result()
        while ccurl_multi_take_result(multi, &result) { OutboundConnection.at(result.context)?.didEnd(result) }
        while let connection = receivers.popLast() { connection.didReceive() }
        while let socket = changed.popLast() {
            socket.watcher.watch(socket.onDisturbance == nil ? socket.wanted : .readable)
        }
        guard let delay = newDelay.take() else { return }
        timer?.cancel()
        timer = delay < 0 ? nil : after(.milliseconds(delay)) { ccurl_multi_act(self.multi, -1, false, false) }
    }

    // MARK: Sockets

    /// - Returns: -1 if it fails, with the reason in `errno`.
    func openSocket(family: Int32, type: Int32, protocol number: Int32) -> Int32 {
        let descriptor = socket(family, type | Int32(SOCK_CLOEXEC.rawValue), number)
        guard descriptor >= 0, add(descriptor, isOurs: true) == nil else { return descriptor }
        close(descriptor)
        return -1
    }

    func closeSocket(_ descriptor: Int32) {
        sockets.removeValue(forKey: descriptor)?.watcher.close()
        close(descriptor)
    }

    /// Reports anything that arrives on an idle socket; with nil, hands it back to libcurl.
    func watchIdle(_ descriptor: Int32, onDisturbance: (() -> Void)?) {
        guard let socket = sockets[descriptor] else { return }
        socket.onDisturbance = onDisturbance
        changed.append(socket)
    }

    private func add(_ descriptor: Int32, isOurs: Bool) -> Socket? {
        let watcher = try? DescriptorWatcher(descriptor, on: loop) { self.handle($0, on: descriptor) }
        sockets[descriptor] = watcher.map { Socket($0, isOurs: isOurs) }
        return sockets[descriptor]
    }

    private func watch(_ descriptor: Int32, reads: Bool, writes: Bool) {
        // The resolver has descriptors of its own, which libcurl closes without notice.
        if !reads, !writes, sockets[descriptor]?.isOurs != true {
            sockets.removeValue(forKey: descriptor)?.watcher.close()
        } else if let socket = sockets[descriptor] ?? add(descriptor, isOurs: false) {
            socket.wanted = [reads ? .readable : [], writes ? .writable : []]
            changed.append(socket)
        }
    }

    private func handle(_ events: DescriptorWatcher.Events, on descriptor: Int32) {
        guard let socket = sockets[descriptor] else { return }
        // After a failure the watcher has stopped. libcurl finds the error itself, after what arrived before it.
        let hasFailed = events.contains(.failed)
        if hasFailed { changed.append(socket) }
        if let onDisturbance = socket.onDisturbance {
            onDisturbance()
        } else {
            ccurl_multi_act(
                multi,
                descriptor,
                hasFailed || events.contains(.readable),
                hasFailed || events.contains(.writable)
            )
        }
        settle()
    }
}
