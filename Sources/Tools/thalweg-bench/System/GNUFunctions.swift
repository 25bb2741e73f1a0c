import Glibc

/// Functions that the C library declares only with `_GNU_SOURCE`, so they are looked up at run time.
enum GNUFunctions {
    private typealias SetNamespace = @convention(c) (Int32, Int32) -> Int32
    private typealias Poll =
        @convention(c) (UnsafeMutablePointer<pollfd>?, nfds_t, UnsafePointer<timespec>?, OpaquePointer?) -> Int32
    private typealias Control = @convention(c) (Int32, UInt, UInt, UInt, UInt) -> Int32

    private static let setNamespaceFunction: SetNamespace? = dlsym(nil, "setns").map {
        unsafeBitCast($0, to: SetNamespace.self)
    }
    private static let pollFunction: Poll? = dlsym(nil, "ppoll").map { unsafeBitCast($0, to: Poll.self) }
    private static let controlFunction: Control? = dlsym(nil, "prctl").map { unsafeBitCast($0, to: Control.self) }

    /// Sets how late the kernel may wake this thread.
    static func setTimerSlack(nanoseconds: UInt) {
        let option: Int32 = 29  // PR_SET_TIMERSLACK
        _ = Self.controlFunction?(option, nanoseconds, 0, 0, 0)
    }

    /// setns(2): whether it worked.
    static func setNamespace(_ descriptor: Int32, kind: Int32) -> Bool {
        Self.setNamespaceFunction.map { $0(descriptor, kind) == 0 } ?? false
    }

    /// poll(2) with a time-out of less than a second in nanoseconds.
    static func poll(_ watched: inout [pollfd], nanoseconds: UInt64) -> Int32 {
        var time = timespec(tv_sec: 0, tv_nsec: Int(nanoseconds))
        guard let poll = Self.pollFunction else {
            return Glibc.poll(&watched, nfds_t(watched.count), Int32((nanoseconds + 999_999) / 1_000_000))
        }
        return poll(&watched, nfds_t(watched.count), &time, nil)
    }
}
