import Foundation
import Glibc
import Synchronization

/// Forwards IPv4 packets between network namespaces after a fixed delay. Not every kernel has `tc … netem`, but TUN
/// devices are available everywhere.
final class DelayingSwitch: Sendable {
    private struct Packet {
        let due: UInt64
        let target: Int
        let bytes: [UInt8]
    }

    private static let packetLimit = 65_536
    private static let readsInARow = 64
    private static let longestWait: UInt64 = 50_000_000

    private let devices: [Int32]
    private let delay: UInt64
    private let isOver = Atomic<Bool>(false)
    private let recorded = Mutex(Lateness())
    private let finished = DispatchSemaphore(value: 0)

    /// - Parameter devices: open TUN devices without packet information; behind the device at offset n are the
    ///   addresses that end with n + 1. They are closed at the end.
    init(_ devices: [Int32], delayNanoseconds: UInt64) {
        self.devices = devices
        self.delay = delayNanoseconds
        Thread { [self] in
            Self.bePunctual()
            self.run()
            self.finished.signal()
        }.start()
    }

    /// How late packets were delivered. Setting it restarts the statistics from that value.
    var lateness: Lateness {
        get { self.recorded.withLock { $0 } }
        set { self.recorded.withLock { $0 = newValue } }
    }

    /// Stops the thread, which disconnects the networks.
    func stop() {
        guard !self.isOver.exchange(true, ordering: .relaxed) else { return }
        self.finished.wait()
        for device in self.devices { close(device) }
    }

    /// Creates a TUN device in this thread's network namespace. It is removed when the descriptor is closed.
    static func openDevice(_ name: String) throws -> Int32 {
        let descriptor = open("/dev/net/tun", O_RDWR | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { throw BenchError.system("open /dev/net/tun") }
        // struct ifreq: the name in 16 bytes, then the flags IFF_TUN | IFF_NO_PI.
        var request = [UInt8](repeating: 0, count: 40)
        request.replaceSubrange(0..<name.utf8.count, with: name.utf8)
        request[16] = 0x01
        request[17] = 0x10
        let setInterface: UInt = 0x4004_54CA
        guard ioctl(descriptor, setInterface, &request) == 0 else {
            let error = BenchError.system("make the network device '\(name)'")
            close(descriptor)
            throw error
        }
        return descriptor
    }

    /// Raises the thread's priority: the servers fill the cores, and waiting for one would add to the delay.
    private static func bePunctual() {
        GNUFunctions.setTimerSlack(nanoseconds: 1_000)
        var parameters = sched_param()
        parameters.sched_priority = 1
        // If that is not permitted, the effect shows in the reported lateness.
        _ = pthread_setschedparam(pthread_self(), SCHED_FIFO, &parameters)
    }

    private func run() {
        // All packets have the same delay, so a FIFO queue is enough.
        var packets: [Packet] = []
        var first = 0
        var buffer = [UInt8](repeating: 0, count: Self.packetLimit)
        var watched = self.devices.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        while !self.isOver.load(ordering: .relaxed) {
            var now = monotonicNanoseconds()
            while first < packets.count, packets[first].due <= now {
                let packet = packets[first]
                let late = now - packet.due
                // A full device drops the packet, as any network may.
                _ = packet.bytes.withUnsafeBytes { write(self.devices[packet.target], $0.baseAddress, $0.count) }
                self.recorded.withLock { $0.record(late) }
                first += 1
                // The write includes the receiver's work, so read the clock again.
                now = monotonicNanoseconds()
            }
            if first > 1_024 {
                packets.removeFirst(first)
                first = 0
            }
            var wait = first < packets.count ? packets[first].due - now : Self.longestWait
            wait = min(wait, Self.longestWait)
            guard GNUFunctions.poll(&watched, nanoseconds: wait) > 0 else { continue }
            for device in watched where device.revents != 0 { self.drain(device.fd, &buffer, &packets) }
        }
    }

    private func drain(_ device: Int32, _ buffer: inout [UInt8], _ packets: inout [Packet]) {
        for _ in 0..<Self.readsInARow {
            let count = buffer.withUnsafeMutableBytes { read(device, $0.baseAddress, $0.count) }
            guard count >= 20 else { return }
            // IPv4 alone; the last byte of the destination is at 19.
            let target = Int(buffer[19]) - 1
            guard buffer[0] >> 4 == 4, self.devices.indices.contains(target) else { continue }
            let due = monotonicNanoseconds() + self.delay
            packets.append(Packet(due: due, target: target, bytes: Array(buffer[..<count])))
        }
    }
}
