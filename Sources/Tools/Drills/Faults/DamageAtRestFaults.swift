import Glibc
import JSON
import ProcessKit

/// Kinds of damage to a file of a stopped server.
private enum FileDamage: String, CaseIterable {
    case flippedHead = "a bit flipped in its head"
    case flippedMiddle = "a bit flipped in its middle"
    case flippedNewest = "a bit flipped in the last acknowledged command"
    case halved = "cut in half"
    case emptied = "emptied"
    case removed = "removed"

    /// - Returns: false if the file has nothing to damage in this way.
    func apply(to path: String, newest: String) throws -> Bool {
        var bytes = try Files.read(path)
        // Files are padded with zeros.
        let used = bytes.lastIndex { $0 != 0 }.map { $0 + 1 } ?? 0
        guard used > 0 else { return false }
        switch self {
        case .flippedHead: bytes[min(17, used - 1)] ^= 4
        case .flippedMiddle: bytes[used / 2] ^= 4
        case .flippedNewest:
            let place = FaultInjector.place(of: Array(newest.utf8), in: Array(bytes[..<used]), fromTheEnd: true)
            guard let place else { return false }
            bytes[place] ^= 4
        case .halved: bytes.removeSubrange((used / 2)...)
        case .emptied: bytes = []
        case .removed: return unlink(path) == 0
        }
        try Files.write(bytes, to: path)
        return true
    }
}

/// A single server has no other member to repair it, so it must say what it has lost.
extension FaultInjector {
    /// A server on a damaged copy must keep running for so many seconds, because some of its work begins late.
    private static let survivalTime = 1.5

    /// The server is killed right after a response, and started again. Then each file of a copy of its folder is
    /// damaged in turn, in every way, and another server is started on that.
    func damageAtRest(_ record: inout FaultRecord) throws {
        let (data, folder) = (self.cluster.member(0).data, "\(self.cluster.settings.folder)/damaged")
        // Any text that compression leaves as it is.
        let id = String(UInt64.random(in: 1 << 63 ... .max), radix: 36)
        let message = JSONValue(members: [
            "name": .string("last"), "timeToLive": .int(86_400_000), "messageId": .string(id),
        ])
        let last = HTTPRequest.post("/v2/messages/publication", message)
        let instances = Set(self.ledger.acknowledgedInstances)
        let reply = try HTTPConnection.send(last, to: self.cluster.addresses[0], timeoutSeconds: 30)
        guard reply.isSuccess else { throw DrillFailure("The server refused a message: \(reply)") }
        try self.killAtOnce([0], &record)
        try Files.makeFolder(folder)
        defer { Files.removeTree(folder) }
        let (original, copy) = ("\(folder)/original", "\(folder)/data")
        _ = try CommandResult.require(["cp", "--archive", data, original])
        self.awaitFromNow(&record)
        try self.bringBack([0], &record)
        var files: [String] = []
        Files.walk(original) { path, status in
            if status.st_mode & S_IFMT == S_IFREG { files.append(String(path.dropFirst(original.count + 1))) }
        }
        for file in files {
            for damage in FileDamage.allCases where !self.isAborted.value {
                Files.removeTree(copy)
                _ = try CommandResult.require(["cp", "--archive", original, copy])
                guard try damage.apply(to: "\(copy)/\(file)", newest: id) else { continue }
                let (outcome, isRight) = try self.serve(copy, damaged: file, instances: instances, last: last)
                record.prove("\(file), \(damage.rawValue): \(outcome)", isRight)
            }
        }
    }

    /// Starts a server on a damaged folder. It must have everything that was acknowledged, or report the damage.
    ///
    /// - Parameter last: the publication that was acknowledged last. A server that still has it refuses it with 409.
    private func serve(
        _ data: String,
        damaged file: String,
        instances: Set<String>,
        last: HTTPRequest
    ) throws -> (outcome: String, isRight: Bool) {
        let log = "\(data).log"
        try Files.write([], to: log)
        let command = [self.cluster.settings.executable, "serve", "--data", data, "--port", "0"]
        let process = try ChildProcess(command, errors: log)
        self.cluster.settings.watch(process.identifier)
        defer { process.kill() }
        let address: HTTPAddress? = waitFor(seconds: Self.returnLimit, every: 0.02) {
            let words = Files.text(log)?.split(separator: " is listening on ").dropFirst().first
            if let words, words.contains("\n") { return HTTPAddress(url: String(words)) }
            return process.isRunning ? nil : HTTPAddress(port: 0)
        }
        if let ending = process.waitForEnd(seconds: Self.survivalTime) {
            let text = Files.text(log) ?? ""
            guard case .exited = ending else { return ("the server crashed with \(ending)", false) }
            if text.contains("/\(file)' is damaged. Delete it"), unlink("\(data)/\(file)") == 0 {
                let (outcome, isRight) = try self.serve(data, damaged: file, instances: instances, last: last)
                return ("refused, and after deleting the file as advised, \(outcome)", isRight)
            }
            let isHelpful = Self.names(file, in: text) && ["estore", "Start"].contains { text.contains($0) }
            return isHelpful ? ("refused", true) : ("refused without the file or a remedy: \(text.suffix(400))", false)
        }
        guard let address else { return ("the server does not listen", false) }
        let reader = SearchReader(address: address, patience: 2)
        let found = (try? reader.all("process-instances", filter: [:], sort: "processInstanceKey")) ?? []
        let missing = instances.subtracting(found.map { $0.text("processInstanceKey") }).count
        let hasLast = (try? HTTPConnection.send(last, to: address, timeoutSeconds: 30))?.status == 409
        if missing == 0, hasLast { return ("nothing is lost", true) }
        let metrics = (try? HTTPConnection.send(.get("/metrics"), to: address, timeoutSeconds: 30))?.text ?? ""
        if MetricMonitor.sum(of: "thalweg_damage", in: metrics) > 0 { return ("the server reports damage", true) }
        return ("\(missing) instances and \(hasLast ? 0 : 1) messages are lost silently", false)
    }

    /// Whether a text names a file of the data folder, or the folder of that file.
    private static func names(_ file: String, in text: String) -> Bool {
        let top = file.prefix { $0 != "/" }
        return text.contains("/\(top)") || text.contains("'\(top)'")
    }
}
