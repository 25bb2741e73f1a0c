import Basics
import ProcessEngine
import ReplicaCore
import Testing

/// A node's waiting workers, and groups that are numbers of jobs. Requests are carried out, and their answers arrive,
/// in any order.
private final class WorkerWorld {
    typealias Worker = WaitingWorkers.Worker

    private enum Flight {
        case search(Worker, GroupID)
        case watch(WaitingWorkers.Watch)
        case answer(WaitingWorkers.Input)
    }

    var random: SplitMix64
    var groups: Int
    var jobs: [GroupID: Int] = [:]
    var leaderless: Set<GroupID> = []
    var ledHere: Set<GroupID> = [1]
    /// How many jobs each worker asks for.
    var limit = 4
    private(set) var waiting: Set<Worker> = []
    private(set) var served: [(worker: Worker, group: GroupID)] = []
    private(set) var turnedAway: [Worker] = []
    private(set) var looks = 0
    private(set) var watches = 0
    private(set) var parked: [WaitingWorkers.Watch] = []
    private var core = WaitingWorkers()
    private var flights: [Flight] = []
    private var now: WallTime = 0
    private var lastWorker: Worker = 0

    init(groups: Int, seed: UInt64 = 1) {
        self.groups = groups
        random = SplitMix64(seed: seed)
    }

    func arrive(type: String = "work", waits: Int64 = 1_000_000) {
        let activation = Command.ActivateJobs(type: type, worker: "w", timeoutMilliseconds: 1, limit: 1)
        guard let watch = activation.watch(for: Requester(), by: NodeID(1)) else { return }
        lastWorker += 1
        waiting.insert(lastWorker)
        take(.arrived(lastWorker, watch: watch, until: now + waits))
    }

    func add(_ count: Int, to group: GroupID) {
        jobs[group, default: 0] += count
        wake(group)
    }

    /// The watches in a group look again.
    func wake(_ group: GroupID) {
        flights += parked.filter { $0.group == group }.map { Flight.watch($0) }
        parked.removeAll { $0.group == group }
    }

    /// The watches in a group end with nothing.
    func expire(_ group: GroupID) {
        flights += parked.filter { $0.group == group }.map { Flight.answer(.watched($0, .nothing, isLedHere: false)) }
        parked.removeAll { $0.group == group }
    }

    func pass(_ milliseconds: Int64) {
        now = now + milliseconds
        take(.tick)
    }

    func take(_ input: WaitingWorkers.Input) {
        for action in core.take(input, groups: groups, now: now) {
            switch action {
            case .search(let worker, let group):
                looks += 1
                flights.append(.search(worker, group))
            case .watch(let watch, _):
                #expect(!parked.contains(watch), "one watch for a line and a group")
                watches += 1
                flights.append(.watch(watch))
            case .dismiss(let worker): waiting.remove(worker)
            case .turnAway(let worker):
                waiting.remove(worker)
                turnedAway.append(worker)
            case .cancel(let watch): parked.removeAll { $0 == watch }
            }
        }
    }

    func step() {
        guard !flights.isEmpty else { return }
        switch flights.remove(at: random.next(below: flights.count)) {
        case .answer(let input): take(input)
        case .search(let worker, let group):
            let finding = search(worker, in: group)
            flights.append(.answer(.looked(worker, finding, isLedHere: ledHere.contains(group))))
        case .watch(let watch):
            let hasFailed = leaderless.contains(watch.group)
            guard hasFailed || jobs[watch.group, default: 0] > 0 else { return parked.append(watch) }
            let hint: WaitingWorkers.Hint = hasFailed ? .failed : .ask
            flights.append(.answer(.watched(watch, hint, isLedHere: ledHere.contains(watch.group))))
        }
    }

    /// Until nothing is on its way; requests that go round and round fail the test.
    func settle() {
        var steps = 0
        while !flights.isEmpty, steps < 10_000 {
            step()
            steps += 1
        }
        #expect(steps < 10_000)
    }

    private func search(_ worker: Worker, in group: GroupID) -> WaitingWorkers.Finding {
        guard !leaderless.contains(group) else { return .failed }
        let count = min(limit, jobs[group, default: 0])
        guard count > 0 else { return .nothing }
        jobs[group, default: 0] -= count
        waiting.remove(worker)
        served.append((worker, group))
        return count == limit ? .full : .partial
    }
}

@Suite struct WaitingWorkersTests {
    @Test(arguments: UInt64(1)...40) func `no job waits while a worker does, whatever happens`(seed: UInt64) {
        let world = WorkerWorld(groups: 3, seed: seed)
        world.limit = 1 + world.random.next(below: 4)
        for _ in 0..<10 {
            for _ in 0..<60 {
                let group = GroupID(UInt32(1 + world.random.next(below: world.groups)))
                switch world.random.next(below: 20) as Int {
                case 0..<3: world.arrive(waits: world.random.chance(30) ? 100 : 1_000_000)
                case 3..<5: world.add(1 + world.random.next(below: 5), to: group)
                case 5: if let worker = world.waiting.min() { world.take(.left(worker)) }
                case 6:
                    world.leaderless.formSymmetricDifference([group])
                    world.wake(group)
                case 7: world.expire(group)
                case 8: world.pass(100)
                case 9: world.groups = min(world.groups + 1, 9)
                default: world.step()
                }
            }
            world.settle()
            world.pass(250)
            world.settle()
            let reachable = world.jobs.filter { $0.value > 0 && !world.leaderless.contains($0.key) }
            #expect(world.waiting.isEmpty || reachable.isEmpty)
        }
        let workers = world.served.map { $0.worker }
        #expect(!workers.isEmpty && Set(workers).count == workers.count)
    }

    @Test func `a job costs one activation and one watch, and goes to who has waited longest`() {
        let world = WorkerWorld(groups: 100)
        for _ in 0..<30 { world.arrive() }
        world.settle()
        #expect(world.watches == 100 && world.looks == 0)

        for number in UInt32(1)...20 {
            world.add(1, to: GroupID(number * 5))
            world.settle()
        }
        #expect(world.watches == 120 && world.looks == 20)
        #expect(world.served.map { $0.worker } == Array(UInt64(1)...20))
    }

    @Test func `a worker that comes again and again costs idle groups nothing`() {
        let world = WorkerWorld(groups: 100)
        for _ in 0..<10 {
            world.arrive(waits: 10_000)
            world.settle()
            world.pass(9_999)
            #expect(world.waiting.count == 1)
            world.pass(1)
            #expect(world.waiting.isEmpty)
        }
        world.expire(7)
        world.settle()
        #expect(world.watches == 100 && world.looks == 0)
    }

    @Test func `a backlog costs one request an activation, mostly in groups that are led here`() {
        let world = WorkerWorld(groups: 3)
        for group in GroupCounts.groups(3) { world.add(10_000, to: group) }
        for _ in 0..<81 {
            world.arrive()
            world.settle()
        }
        #expect(world.watches == 3 && world.looks == 81)
        let chosen = world.served.dropFirst().map { $0.group }
        let shares = GroupCounts.groups(3).map { group in chosen.count(where: { $0 == group }) }
        #expect(shares[0] == 60 && shares[1] >= 9 && shares[2] >= 9, "\(shares)")
    }

    @Test func `many workers go to a backlog at once`() {
        let world = WorkerWorld(groups: 2)
        world.add(10_000, to: 2)
        for _ in 0..<10 {
            world.arrive()
            world.settle()
        }
        for _ in 0..<8 { world.arrive() }
        #expect(world.looks == 18)
    }

    @Test func `a group that fails or lets no watch wait is left alone for a moment`() {
        let world = WorkerWorld(groups: 2)
        world.leaderless = [1]
        world.arrive()
        world.settle()
        world.expire(2)
        world.settle()
        world.pass(249)
        #expect(world.watches == 2)
        world.pass(1)
        #expect(world.watches == 4)
    }

    @Test func `lines are bounded, and an unused one makes room`() {
        let world = WorkerWorld(groups: 1)
        world.arrive(type: String(repeating: "x", count: 20_000))
        #expect(world.turnedAway == [1])
        world.arrive(type: "first")
        world.settle()
        for number in 0..<2_000 { world.arrive(type: "type-\(number)") }
        #expect(world.turnedAway == [1, 2_002] && world.parked.count == 1)

        world.take(.left(2))
        world.arrive(type: "new")
        #expect(world.turnedAway.count == 2 && world.parked.isEmpty)
    }
}
