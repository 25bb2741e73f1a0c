import Basics
import CommandLineClient
import Glibc
import JSON
import JobKit
import ProcessKit
import Synchronization

/// Stamps this runner's disks, and gives a disk that is only a copy an id of its own (`docs/internals/runners.md`).
final class DiskWitness: Sendable {
    /// In milliseconds. The cluster writes a profile that often anyway.
    private static let stampInterval: Int64 = 30_000
    /// A running runner whose disk is full writes no stamp.
    private static let patience = Duration.seconds(60)

    private let connection: ServerConnection
    private let machine: String
    private let runner: String
    /// For each folder, the writers of the stamps that it had at the last look.
    private let writers = Mutex<[String: Set<String>]>([:])

    init(host: String, arguments: [String], connection: ServerConnection) {
        func word(_ parts: [String]) -> String {
            String(Digest.hexadecimal(Digest.of(Array(parts.joined(separator: "\0").utf8))).prefix(12))
        }
        self.connection = connection
        // A clone may keep its host name.
        let boot = Files.text("/proc/sys/kernel/random/boot_id") ?? ""
        (machine, runner) = (word([host, boot]), word(arguments))
    }

    private func stamp(after earlier: [DiskStamp] = []) -> DiskStamp {
        let now = Int64(time(nil)) * 1_000
        return DiskStamp(machine: machine, runner: runner, time: max(now, (earlier.map(\.time).max() ?? 0) + 1))
    }

    /// The stamp to report. A new one answers a newcomer, who waits for it. Blocks.
    func currentStamp(in folder: String, isEnding: Bool) -> DiskStamp? {
        let seen = DiskStamp.all(in: folder)
        let (next, present) = (stamp(after: seen), Set(seen.map(\.writer)))
        let last = seen.filter { $0.writer == next.writer }.max { $0.time < $1.time }
        let known = writers.withLock { $0.updateValue(present.union([next.writer]), forKey: folder) } ?? []
        if let last, !isEnding, present.isSubset(of: known), next.time - last.time < Self.stampInterval { return last }
        return (try? next.write(in: folder)) == nil ? last : next
    }

    /// Whether the folder lacks what other runners, or this one before, have written to the disk with its id.
    func isCopy(_ folder: String, of id: String) async throws -> Bool {
        var claims = try await claims(on: id)
        let (first, end) = (Set(claims.map(\.stamp)), ContinuousClock.now + Self.patience)
        var previous: DiskStamp.Verdict?
        while true {
            let seen = try await onOwnThread { DiskStamp.all(in: folder) }
            let verdict = stamp().judge(claims, first: first, seen: seen)
            // A share's cache may lag, so a copy needs a second look.
            let isSure = verdict == .sameDisk || verdict == .copy && previous == .copy
            if isSure || ContinuousClock.now > end { return verdict == .copy }
            if verdict == .undecided, previous == nil {
                Console.note("checking whether other runners see its files in \(TerminalText.sanitized(folder))")
                let greeting = stamp(after: seen)
                try? await onOwnThread { try greeting.write(in: folder) }
            }
            previous = verdict
            try await Task.sleep(for: .milliseconds(1_500))
            claims = try await self.claims(on: id)
        }
    }

    private func claims(on id: String) async throws -> [DiskStamp.Claim] {
        var request = APIRequest(.get, "disks", id, "stamps", root: APIRequest.ownRoot, about: "a disk's stamps")
        request.timeout = .seconds(5)
        request.isForAllTenants = true
        let response = try await connection.exchange(request)
        // A node that has not been upgraded lacks the route.
        guard response.status != 404 else { return [] }
        guard response.status == 200 else {
            throw JobFailure("UNAVAILABLE", "the cluster has refused this runner's profile with \(response.status)")
        }
        return (try response.document()["items"].arrayValue ?? []).compactMap { item in
            DiskStamp(name: item["stamp"].stringValue ?? "").map {
                DiskStamp.Claim($0, isRunning: item["isRunning"].boolValue == true)
            }
        }
    }
}
