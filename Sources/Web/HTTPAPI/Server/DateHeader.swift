import Basics
import Glibc
import Synchronization

/// The value of the header field `Date` (RFC 9110, section 5.6.7), formatted once a second.
enum DateHeader {
    private struct State {
        var second: Int64 = -1
        var text = ""
    }

    private static let state = Mutex(State())

    static var text: String {
        let now = Int64(time(nil))
        return self.state.withLock { state in
            if state.second != now { state = State(second: now, text: DateTime.httpText(now)) }
            return state.text
        }
    }
}
