import Basics
import StateMachine

/// Decides which runner does a job that uses local folders, or that a runner has declined
/// (`docs/internals/runners.md`). It narrows the runners down step by step, and the one that asks keeps the job if it
/// is still among them.
struct JobRouter {
    /// A runner of the job's tenant.
    struct Runner: Hashable {
        enum Presence: Comparable {
            case working
            /// Paused, restarting or briefly silent. Jobs wait for it if they need it.
            case resting
            case lost
        }

        var address: String
        var host: String
        var disks: [RunnerProfile.Disk]
        var takesType = true
        var presence = Presence.working

        func disks(for path: String) -> [RunnerProfile.Disk] {
            disks.filter { RunnerProfile.covers(path, folder: $0.folder, isDefault: $0.isDefault) }
        }

        /// The innermost, as the runner itself chooses.
        func disk(for path: String) -> RunnerProfile.Disk? {
            disks(for: path).max { $0.folder.utf8.count < $1.folder.utf8.count }
        }

        func has(_ binding: FolderBinding, for path: String) -> Bool {
            disks(for: path).contains { $0.id == binding.disk }
        }
    }

    enum Verdict: Equatable {
        case run
        case forward(to: String)
        /// The asker must first say whether it has the run's dropped file.
        case check
        /// A disk that the job needs is lost.
        case away(String)
        /// No runner may do it. The text says why others were ruled out.
        case refused(String)
    }

    let job: JobSituation
    var paths: [String]
    let asker: Runner
    /// Includes the asker.
    let runners: [Runner]
    let now: GroupTime
    var notes = RoutingNotes(nil)
    var homes: [FolderBinding] = []
    /// Those of the job's run.
    var bindings: [FolderBinding] = []
    var askerHasDroppedFile = false

    private var present: [Runner] { runners.filter { $0.presence != .lost } }
    private var willing: [Runner] { present.filter { $0.takesType && !notes.declined.contains($0.address) } }

    /// With `run`, it also updates `homes` and `bindings`.
    mutating func decide() -> Verdict {
        if !notes.declined.isEmpty { bindings.removeAll { $0.soleJob == job.key } }
        paths = paths.compactMap(resolveMention)
        let neighbours = resolveDirectories()
        var candidates = willing.filter { runner in paths.allSatisfy { runner.disk(for: $0) != nil } }
        for path in paths {
            guard let bound = binding(for: path, in: bindings) else { continue }
            if holders(of: bound, for: path).isEmpty { return .away("This run's files are in \(bound.place)") }
            candidates.removeAll { !$0.has(bound, for: path) }
            guard !candidates.isEmpty else { return .refused("This run must stay with \(bound.place)") }
        }
        guard !candidates.isEmpty else { return .refused("") }
        // The first job with files takes its run to the dropped file, so that later jobs can use both.
        let seeksFile = job.droppedFile != nil && !paths.isEmpty && (job.namesDroppedFile || bindings.isEmpty)
        let mayFindFile = seeksFile && candidates.prefer { !notes.lackingFile.contains($0.address) }
        if seeksFile, !mayFindFile, job.namesDroppedFile, let loss = lossOfDroppedFile { return .away(loss) }
        for host in neighbours { candidates.prefer { $0.host == host } }
        narrowToHomes(&candidates)
        guard candidates.contains(where: { $0.address == asker.address }) else {
            candidates.prefer { $0.presence == .working }
            return .forward(
                to: candidates[Int((job.key.counter + Int64(job.forwards)) % Int64(candidates.count))].address
            )
        }
        if mayFindFile, !askerHasDroppedFile { return .check }
        for path in paths { bind(path) }
        return .run
    }

    /// A path that a program's text contains is placed like a working directory, if it is in the folder of any runner.
    private func resolveMention(_ path: String) -> String? {
        guard path.hasPrefix(RunnerProfile.machine), path.hasSuffix("/*") else { return path }
        let named = String(path.dropFirst(RunnerProfile.machine.count).dropLast(2))
        let isKnown = present.contains { $0.disk(for: named)?.id != nil } || binding(for: named, in: bindings) != nil
        return isKnown ? RunnerProfile.machine + named : nil
    }

    /// A working directory outside the asker's folders may be in those of other runners, and is then placed as theirs.
    ///
    /// - Returns: the hosts on which runners that cannot do this job use the remaining directories.
    private mutating func resolveDirectories() -> [String] {
        var hosts: [String] = []
        for (index, path) in paths.enumerated() where path.utf8.starts(with: (RunnerProfile.machine + "/").utf8) {
            let directory = String(path.dropFirst(RunnerProfile.machine.count))
            let bound = binding(for: directory, in: bindings)
            let isAway = bound.map { holders(of: $0, for: directory).isEmpty } ?? false
            if isAway || willing.contains(where: { $0.disk(for: directory)?.id != nil }) {
                paths[index] = directory
            } else {
                paths[index] = RunnerProfile.machine
                if let known = bound ?? binding(for: directory, in: homes) { hosts.append(known.host) }
            }
        }
        return hosts
    }

    private func holders(of binding: FolderBinding, for path: String) -> [Runner] {
        present.filter { $0.has(binding, for: path) }
    }

    private var lossOfDroppedFile: String? {
        let path = job.droppedFile ?? ""
        // A runner whose options have changed leaves a lost profile behind.
        let lost = runners.filter { runner in
            let disk = runner.disk(for: path)?.id
            return !notes.lackingFile.contains(runner.address)
                && !present.contains { $0.host == runner.host && (disk == nil || $0.disk(for: path)?.id == disk) }
        }
        guard !lost.isEmpty else { return nil }
        let hosts = Set(lost.map(\.host)).sorted().prefix(5).joined(separator: " or ")
        return "No runner here has the dropped file '\(path)'. It may be on \(hosts)"
    }

    private func narrowToHomes(_ candidates: inout [Runner]) {
        let open = paths.filter { binding(for: $0, in: bindings) == nil }
        for path in open {
            // What the run has written under another label comes first.
            for known in bindings.filter({ $0.covers(path) }) + [binding(for: path, in: homes)].compactMap({ $0 }) {
                candidates.prefer { $0.has(known, for: path) }
            }
        }
        for path in open {
            // One job may need several homes. And the oldest files are those of a server that has grown into a cluster.
            func rank(_ runner: Runner) -> (Runner.Presence, Int, Int64, String) {
                let held = (homes + bindings).count { known in runner.disks.contains { $0.id == known.disk } }
                return (runner.presence, -held, runner.disk(for: path)?.since ?? 0, runner.address)
            }
            let best = candidates.filter { $0.disk(for: path)?.id != nil }.min { rank($0) < rank($1) }
            candidates.prefer { $0.disk(for: path)?.id == best?.disk(for: path)?.id }
        }
    }

    private mutating func bind(_ path: String) {
        if let place = binding(for: path, in: bindings).flatMap(bindings.firstIndex) {
            if bindings[place].soleJob != job.key { bindings[place].soleJob = nil }
            return
        }
        guard let disk = asker.disk(for: path), let id = disk.id else { return }
        let home = binding(for: path, in: homes)
        var own = FolderBinding(
            tenantID: job.tenantID,
            label: job.label,
            folder: disk.folder,
            disk: id,
            host: asker.host,
            boundAt: now
        )
        own.isDefault = disk.isDefault && (path == "." || binding(for: ".", in: homes).map { $0 == home } ?? true)
        let isAtHome = home.map { asker.has($0, for: path) } ?? true
        if let home {
            own.movedAt = isAtHome ? home.movedAt : now
            own.formerHost = isAtHome ? home.formerHost : home.host
        }
        if home.map({ holders(of: $0, for: path).isEmpty }) ?? true {
            homes.removeAll { $0 == home }
            homes.append(own)
        }
        let ofOtherLabels = bindings.filter { $0.label != job.label && $0.covers(path) }
        if let same = ofOtherLabels.first(where: { asker.has($0, for: path) }) {
            // What the run has written here since then is current.
            if !isAtHome { own.movedAt = same.boundAt }
        } else if let other = ofOtherLabels.first(where: { $0.folder == disk.folder }) {
            own.movedAt = now
            own.formerHost = other.host
        }
        own.runKey = job.runKey
        own.soleJob = job.key
        bindings.append(own)
    }

    /// The one for the job's label with the innermost folder.
    func binding(for path: String, in all: [FolderBinding]) -> FolderBinding? {
        all.filter { $0.label == job.label && $0.covers(path) && !hasInnerDisk($0, for: path) }
            .max { $0.folder.utf8.count < $1.folder.utf8.count }
    }

    /// Whether the path leads on to an allowed folder with an id of its own, such as a local disk below a shared mount.
    private func hasInnerDisk(_ binding: FolderBinding, for path: String) -> Bool {
        let found = holders(of: binding, for: path)
        return !found.isEmpty && found.allSatisfy { $0.disk(for: path)?.id ?? binding.disk != binding.disk }
    }

    /// The home of a run's folder, if it is on another disk.
    func otherHome(of bound: FolderBinding) -> FolderBinding? {
        let same = homes.filter { $0.label == bound.label && $0.isOf(bound.folder, isDefault: bound.isDefault) }
        return same.contains { $0.disk == bound.disk } ? nil : same.first
    }
}

/// What a job remembers of the runners that have had it.
struct RoutingNotes {
    var declined: Set<String>
    var lackingFile: Set<String>

    init(_ text: String?) {
        let words = text?.split(separator: " ") ?? []
        declined = Set(words.filter { $0.first == "-" }.map { String($0.dropFirst()) })
        lackingFile = Set(words.filter { $0.first == "?" }.map { String($0.dropFirst()) })
    }

    var text: String { (declined.map { "-" + $0 } + lackingFile.map { "?" + $0 }).sorted().joined(separator: " ") }
}

extension Array {
    /// Keeps the elements that pass, unless none does.
    @discardableResult
    fileprivate mutating func prefer(_ isPreferred: (Element) -> Bool) -> Bool {
        let preferred = filter(isPreferred)
        if !preferred.isEmpty { self = preferred }
        return !preferred.isEmpty
    }
}
