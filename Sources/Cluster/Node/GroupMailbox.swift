import Identifiers
import ReplicaCore
import Synchronization

/// Whoever steps groups when something has arrived for them.
protocol GroupWaker: AnyObject, Sendable {
    func wake(_ groups: [GroupID])
}

/// What has arrived for a group. Its thread is told of the first thing that it has not taken yet.
final class GroupMailbox: Sendable {
    private struct Inbox {
        var arrived = ReplicaInbox()
        /// Whether there is no replica to take anything.
        var isClosed = false
        /// Whether somebody has something for the group that is no input.
        var hasNews = false
        var waker: (any GroupWaker)?
        var isWakerTold = false

        /// Who is to be told now, if anybody.
        mutating func claimWaker() -> (any GroupWaker)? {
            defer { isWakerTold = true }
            return isWakerTold ? nil : waker
        }
    }

    private let inbox = Mutex(Inbox())
    private let group: GroupID

    init(group: GroupID) { self.group = group }

    /// From now on this one is told; what has arrived before, it has to look for itself.
    func attach(_ waker: (any GroupWaker)?) {
        inbox.withLock { inbox in
            inbox.waker = waker
            inbox.isWakerTold = false
        }
    }

    /// - Returns: whether there is room; without it, what others send is dropped.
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

    /// Lets the group begin a turn, to look after what it finds elsewhere.
    func wake() {
        let waker = inbox.withLock { inbox -> (any GroupWaker)? in
            inbox.hasNews = true
            return inbox.claimWaker()
        }
        waker?.wake([group])
    }

    /// Whether `wake` was called since the last turn began.
    var hasNews: Bool { inbox.withLock { $0.hasNews } }

    /// Drops what has arrived, and all that comes until `open`.
    func close() { inbox.withLock { $0 = Inbox(isClosed: true) } }
    func open() { inbox.withLock { $0.isClosed = false } }

    /// What has arrived by now.
    func takeArrived(beginsTurn: Bool = false) -> [ReplicaInput] {
        inbox.withLock { inbox in
            inbox.isWakerTold = false
            if beginsTurn { inbox.hasNews = false }
            return inbox.arrived.takeAll()
        }
    }
}
