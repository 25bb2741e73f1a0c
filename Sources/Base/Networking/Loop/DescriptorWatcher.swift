import CLibuv

/// Reports for as long as a descriptor is ready. Used only on its loop, which keeps it until `close`. A descriptor can
/// have one watcher, and is made non-blocking.
package final class DescriptorWatcher {
    package struct Events: OptionSet, Sendable {
        package static let readable = Events(rawValue: Int32(UV_READABLE.rawValue))
        package static let writable = Events(rawValue: Int32(UV_WRITABLE.rawValue))
        /// Urgent data or a hang-up. Watching only this is a way to learn of failures alone.
        package static let exceptional = Events(rawValue: Int32(UV_PRIORITIZED.rawValue))
        /// The descriptor has an error. Reported whatever else is watched, and then nothing is watched any more.
        package static let failed = Events(rawValue: 1 << 16)

        package let rawValue: Int32

        package init(rawValue: Int32) { self.rawValue = rawValue }
    }

    private let loop: EventLoop
    private var handle: UnsafeMutablePointer<uv_poll_t>?
    private var onReady: ((Events) -> Void)?
    package private(set) var watched: Events = []

    /// Watches nothing at first.
    package init(_ descriptor: Int32, on loop: EventLoop, onReady: @escaping (Events) -> Void) throws(NetworkError) {
        loop.assertCurrent()
        let handle = UnsafeMutablePointer<uv_poll_t>.allocate(capacity: 1)
        let code = uv_poll_init(loop.handle, handle, descriptor)
        guard code == 0 else {
            handle.deallocate()
            throw NetworkError("Cannot watch a socket", failedWith: -code)
        }
        self.loop = loop
        self.handle = handle
        self.onReady = onReady
        loop.adopt(handle, of: self)
    }

    /// Replaces what is watched.
    package func watch(_ events: Events) {
        self.loop.assertCurrent()
        guard let handle, events != self.watched else { return }
        self.watched = events
        uv_poll_start(handle, events.subtracting(.failed).rawValue) { handle, status, events in
            guard let data = handle?.pointee.data else { return }
            let watcher = Unmanaged<DescriptorWatcher>.fromOpaque(data).takeUnretainedValue()
            if status < 0 { watcher.watched = [] }
            watcher.onReady?(status < 0 ? .failed : Events(rawValue: events))
        }
    }

    /// Call it before closing the descriptor, which stays the caller's.
    package func close() {
        self.loop.assertCurrent()
        self.onReady = nil
        if let handle = self.handle.take() { self.loop.close(handle) }
    }
}
