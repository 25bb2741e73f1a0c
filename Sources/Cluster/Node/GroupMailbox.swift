import Basics
import ReplicaCore
import Synchronization

/// The thread that steps groups when they have new input.
protocol GroupWaker: AnyObject, Sendable {
    func wake(_ groups: [GroupID])
}

/// A group's input queue. Wakes the group's thread when the first input arrives.
final class GroupMailbox: Sendable {
    private struct Inbox {
        var arrived = ReplicaInbox()
        /// True while there is no replica to take inputs.
        var isClosed = false
        /// Whether the group has work that is not in this queue.
        var hasNews = false
        var waker: (any GroupWaker)?
        var isWakerTold = false

        /// Returns the waker, unless it has already been notified.
        mutating func claimWaker() -> (any GroupWaker)? {
            defer { isWakerTold = true }
            return isWakerTold ? nil : waker
        }
    }

    private let inbox = Mutex(Inbox())
    private let group: GroupID

    init(group: GroupID) { self.group = group }

    /// Sets the waker. It must check for inputs that arrived earlier.
    func attach(_ waker: (any GroupWaker)?) {
        inbox.withLock { inbox in
            inbox.waker = waker
            inbox.isWakerTold = false
        }
    }

    /// - Returns: false if the input was dropped because the mailbox is full or closed.
    @discardableResult
    func post(_ input: ReplicaInput) -> Bool {
        let (isTaken, waker) = deposit(input)
        waker?.wake([group])
        return isTaken
    }

    /// Posts to many groups and wakes each of their threads once, so that it finds all of it in one round.
    static func post(_ inputs: [(mailbox: GroupMailbox, input: ReplicaInput)]) {
        var woken: [(waker: any GroupWaker, groups: [GroupID])] = []
        for (mailbox, input) in inputs {
            guard let waker = mailbox.deposit(input).waker else { continue }
            if let place = woken.firstIndex(where: { $0.waker === waker }) {
                woken[place].groups.append(mailbox.group)
            } else {
                woken.append((waker, [mailbox.group]))
            }
        }
        for (waker, groups) in woken { waker.wake(groups) }
    }

    private func deposit(_ input: ReplicaInput) -> (isTaken: Bool, waker: (any GroupWaker)?) {
        inbox.withLock { inbox -> (isTaken: Bool, waker: (any GroupWaker)?) in
            guard !inbox.isClosed, inbox.arrived.append(input) else { return (false, nil) }
            return (true, inbox.claimWaker())
        }
    }

    /// Makes the group start a turn, for work that is not in this queue.
    func wake() {
        let waker = inbox.withLock { inbox -> (any GroupWaker)? in
            inbox.hasNews = true
            return inbox.claimWaker()
        }
        waker?.wake([group])
    }

    /// Whether `wake` was called since the last turn began.
    var hasNews: Bool { inbox.withLock { $0.hasNews } }

    /// Drops the queued inputs, and all new ones until `open`.
    func close() { inbox.withLock { $0 = Inbox(isClosed: true) } }
    func open() { inbox.withLock { $0.isClosed = false } }

    /// Takes all queued inputs.
    func takeArrived(beginsTurn: Bool = false) -> [ReplicaInput] {
        inbox.withLock { inbox in
            inbox.isWakerTold = false
            if beginsTurn { inbox.hasNews = false }
            return inbox.arrived.takeAll()
        }
    }
}
