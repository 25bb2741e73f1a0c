import Basics
import StateMachine
import Testing

@testable import Runners

/// Runners with own and shared disks come and go, while runs use their folders in any order.
@Suite struct JobRouterTests {
    private static let folders = [".": 0, "/jobs/a.csv": 0, "/share/b.csv": 1]

    @Test func `a run uses one disk for a folder, and the next run the same unless it is warned`() throws {
        for seed: UInt64 in 1...60 {
            var random = SplitMix64(seed: seed)
            var runners = (0..<4).map { number in
                let disks = ["/jobs", "/share"].map { folder in
                    let id = "\(folder) \(random.chance(40) ? 9 : number)"
                    return RunnerProfile.Disk(folder: folder, id: id, isDefault: folder == "/jobs")
                }
                return JobRouter.Runner(address: "\(number)", host: "host \(number)", disks: disks)
            }
            var homes: [FolderBinding] = []
            var bindings: [Key: [FolderBinding]] = [:]
            var used: [Key: [Int: String]] = [:]
            var first: [Int: String] = [:]
            for step: Int64 in 1...40 {
                if random.chance(20) {
                    runners[1 + random.next(below: 3)].presence = random.chance(50) ? .lost : .working
                }
                let present = runners.filter { $0.presence != .lost }
                let job = JobSituation(key: Key(step), runKey: Key(1 + step / 8 + Int64(random.next(below: 2))))
                let paths = Self.folders.keys.sorted().filter { _ in random.chance(50) }
                func ask(_ asker: JobRouter.Runner) -> (verdict: JobRouter.Verdict, router: JobRouter) {
                    var router = JobRouter(job: job, paths: paths, asker: asker, runners: runners, now: GroupTime(step))
                    router.homes = homes
                    router.bindings = bindings[job.runKey] ?? []
                    return (router.decide(), router)
                }
                var (verdict, router) = ask(present[random.next(below: present.count)])
                if case .forward(let address) = verdict {
                    (verdict, router) = ask(try #require(present.first { $0.address == address }))
                }
                let needed = paths.compactMap { Self.folders[$0].flatMap { used[job.runKey]?[$0] } }
                let isPossible = present.contains { runner in needed.allSatisfy(runner.disks.map(\.id).contains) }
                try #require((verdict == .run) == isPossible, "seed \(seed), step \(step): \(verdict)")
                guard isPossible else { continue }
                homes = router.homes
                bindings[job.runKey] = router.bindings
                for (path, folder) in Self.folders where paths.contains(path) {
                    let disk = router.asker.disks[folder].id
                    let isWarned = router.binding(for: path, in: router.bindings)?.movedAt != nil
                    try #require(disk == used[job.runKey]?[folder] ?? disk, "seed \(seed), step \(step)")
                    try #require(isWarned || disk == first[folder] ?? disk, "seed \(seed), step \(step)")
                    used[job.runKey, default: [:]][folder] = disk
                    first[folder] = first[folder] ?? disk
                }
            }
        }
    }

    @Test func `a directory in another runner's folder is used on the run's disk, whoever asks`() {
        let site = Site(["/jobs": "a"], [:])
        #expect(site.place("/jobs/in.csv", by: 0) == .run)

        #expect(site.place("machine:/jobs", by: 1) == .forward(to: "0"))
        site.runners[0].presence = .lost
        #expect(
            site.place("machine:/jobs", by: 1) == .away("This run's files are in the folder '/jobs' on host 0 (disk a)")
        )
    }

    @Test func `a directory goes to the machine of its folder if the folder's runner runs no programs`() {
        let site = Site(["/jobs": "a"], [:], [:])
        site.runners[2].host = "host 0"
        #expect(site.place("/jobs/in.csv", by: 0) == .run)
        site.runners[0].takesType = false

        #expect(site.place("machine:/jobs", by: 1) == .forward(to: "2"))
    }

    @Test func `a missing dropped file is blamed only on machines that are lost`() {
        let site = Site(["/drop": "a"], ["/drop": "a", "/old": "b"], ["/drop": "c"])
        site.runners[1].host = "host 0"
        for number in 1...2 { site.runners[number].presence = .lost }
        let job = JobSituation(droppedFile: "/drop/a", namesDroppedFile: true)
        var router = JobRouter(job: job, paths: ["/drop/a"], asker: site.runners[0], runners: site.runners, now: 0)
        router.notes.lackingFile = ["0"]

        let verdict = router.decide()

        #expect(verdict == .away("No runner here has the dropped file '/drop/a'. It may be on host 2"))
    }

    @Test func `a local folder below a shared one keeps its run`() {
        let site = Site(["/srv": "shared", "/srv/jobs": "a"], ["/srv": "shared", "/srv/jobs": "b"])
        #expect(site.place("/srv/template", by: 1) == .run)
        #expect(site.place("/srv/jobs/out.csv", by: 0) == .run)

        #expect(site.place("/srv/jobs/out.csv", by: 1) == .forward(to: "0"))
        #expect(site.place("/srv/template", by: 1) == .run)
    }

    @Test func `a label that leads a run to another disk makes the files there doubtful, but moves no home`() {
        let site = Site(["/jobs": "a"], ["/jobs": "b"])
        #expect(site.place("/jobs/out.csv", by: 0) == .run)
        site.runners[0].takesType = false

        #expect(site.place("/jobs/out.csv", by: 1, label: "plant") == .run)

        #expect(site.bindings.map(\.formerHost) == [nil, "host 0"])
        #expect(site.homes.map(\.formerHost) == [nil, nil])
    }

    @Test func `a run that follows its label away from the home trusts the files that it has written`() {
        let site = Site(["/jobs": "a"], ["/jobs": "b"])
        #expect(site.place("/jobs/out.csv", by: 0) == .run)
        site.bindings = []
        site.runners[0].takesType = false
        #expect(site.place("/jobs/out.csv", by: 1, label: "plant") == .run)
        site.runners[0].takesType = true

        #expect(site.place("/jobs/out.csv", by: 1) == .run)

        #expect(site.bindings.map(\.movedAt) == [nil, GroupTime(2)])
    }
}

/// Places the jobs of one run, a millisecond apart.
private final class Site {
    var runners: [JobRouter.Runner]
    var homes: [FolderBinding] = []
    var bindings: [FolderBinding] = []
    private var count: Int64 = 0

    /// - Parameter disks: for each runner, the ids of its folders.
    init(_ disks: [String: String]...) {
        runners = disks.enumerated().map { number, ids in
            let own = ids.keys.sorted().map { RunnerProfile.Disk(folder: $0, id: ids[$0]) }
            return JobRouter.Runner(address: "\(number)", host: "host \(number)", disks: own)
        }
    }

    func place(_ path: String, by asker: Int, label: String = "") -> JobRouter.Verdict {
        count += 1
        let all = runners.map { runner in
            var runner = runner
            runner.disks.append(RunnerProfile.Disk(folder: RunnerProfile.machine, id: runner.host))
            return runner
        }
        let job = JobSituation(key: Key(count), type: "thalweg:shell@\(label)", runKey: Key(1))
        var router = JobRouter(job: job, paths: [path], asker: all[asker], runners: all, now: GroupTime(count))
        router.homes = homes
        router.bindings = bindings
        let verdict = router.decide()
        homes = router.homes
        bindings = router.bindings
        return verdict
    }
}
