import Foundation
import JSON
import ProcessKit
import Testing

/// What the tests of backups and recovery do with a server.
extension TestServer {
    var backups: String { "\(folder)/backups" }

    /// Makes the backup folder, and returns the options that use it.
    func backupOptions(every: String = "never", log: String = "1s") throws -> [String] {
        try Files.makeFolder(backups)
        return ["--backup-dir", backups, "--backup-every", every, "--backup-log-every", log]
    }

    /// Runs a command that has to succeed, and returns its JSON.
    @discardableResult
    func report(_ arguments: [String]) async throws -> JSONValue {
        let result = try await client(arguments + ["--json"])
        guard result.isSuccess else { throw Failure("Expected success of \(arguments), but got \(result)") }
        return try JSONParser.parse(Array(result.output.utf8))
    }

    func expectRefusal(_ arguments: [String], _ text: String, at place: SourceLocation = #_sourceLocation) async throws
    {
        let result = try await client(arguments)
        #expect(result.ending == .exited(1) && result.errors.contains(text), "\(result)", sourceLocation: place)
    }

    /// Takes a backup and returns its folder.
    @discardableResult
    func backUp() async throws -> String { try await report(["backup"]).text("path") }

    /// Waits until everything acknowledged so far is archived, and returns a time after it.
    @discardableResult
    func untilArchived() async throws -> String {
        // The first new time may be of a round that had already begun.
        var times: Set<String> = []
        return try await eventually("an archived log") {
            let time = try await call(.get("/thalweg/v1/backups")).text("archivedUntil")
            times.insert(time)
            return times.count > 2 ? time : nil
        }
    }

    /// Loses the process and its data folder.
    func burnDown() async throws {
        try await kill()
        Files.removeTree(data)
    }

    /// Loses the data folder, restores it, and starts again.
    @discardableResult
    func restore(from path: String, _ options: [String] = []) async throws -> JSONValue {
        try await burnDown()
        let result = try await report(["restore", "--from", path, "--data", data] + options)
        try await start()
        return result
    }

    /// Starts instances of `one-task`. Repeats what meets an election, as clients do.
    func createTasks(_ count: Int) async throws -> Set<String> {
        var keys: Set<String> = []
        for _ in 0..<count {
            var request = HTTPRequest.post("/v2/process-instances", #"{"processDefinitionId":"one-task"}"#)
            request.idempotencyKey = UUID().uuidString
            keys.insert(try await insist(request).text("processInstanceKey"))
        }
        return keys
    }

    /// Repeats a request until it succeeds.
    @discardableResult
    func insist(_ request: HTTPRequest) async throws -> JSONValue {
        try await eventually("success of \(request.path)") { try? await call(request) }
    }

    func instanceKeys(_ filter: String = "{}") async throws -> Set<String> {
        let body = "{\"filter\":\(filter),\"page\":{\"limit\":1000}}"
        let keys = try await insist(.post("/v2/process-instances/search", body)).items.map {
            $0.text("processInstanceKey")
        }
        #expect(Set(keys).count == keys.count)
        return Set(keys)
    }

    /// Works on jobs until no instance is active.
    func finishAll() async throws {
        _ = try await eventually("the end of all instances") {
            let jobs = try? await activate("work", limit: 100, timeoutMilliseconds: 5_000, waitMilliseconds: -1)
            for job in jobs ?? [] { try await complete(job.text("jobKey")) }
            return try await instanceKeys(#"{"state":"ACTIVE"}"#).isEmpty ? true : nil
        }
    }

    /// Starts an instance of `message` for each number.
    @discardableResult
    func createWaiters(_ numbers: Range<Int>) async throws -> Set<String> {
        var keys: Set<String> = []
        for number in numbers { keys.insert(try await create("message", variables: "{\"key\":\"k\(number)\"}")) }
        return keys
    }

    /// Publishes what those instances wait for.
    func publish(_ numbers: Range<Int>) async throws {
        for number in numbers {
            let body = "{\"name\":\"message-arrived\",\"correlationKey\":\"k\(number)\",\"timeToLive\":600000}"
            try await call(.post("/v2/messages/publication", body))
        }
    }
}
