import Basics
import BuiltInJobs
import Bundles
import ProcessEngine
import StateStore
import Testing

/// Short ways to run bundles.
extension EngineHarness {
    @discardableResult
    func deploy(bundle text: String) throws -> Answer.Deployment {
        let bundle = try CompiledBundle.compile(
            Array(text.utf8),
            fileName: "test.bundle.yaml",
            jobs: BuiltInJobs.declarations
        )
        return try deploy([DeploymentResource(name: "\(bundle.name).bundle.yaml", content: bundle.model)])
    }

    /// Deploys a bundle, of which only the name is missing, and starts it.
    func run(bundle text: String, _ inputs: [String: String] = [:]) throws -> Key {
        try deploy(bundle: "name: test\n" + text)
        return try start("test", inputs)
    }

    /// Fails the one job of this type there is, as workers do.
    func spoil(_ type: String, _ message: String = "BROKEN: it broke", backOff: Int64 = 0) throws {
        try spoil(try job(type), message, backOff: backOff)
    }

    func spoil(_ job: Answer.ActivatedJob, _ message: String = "BROKEN: it broke", backOff: Int64 = 0) throws {
        let failure = Command.FailJob(
            retries: job.retries - 1,
            errorMessage: message,
            retryBackOffMilliseconds: backOff
        )
        try send(.failJob(job.key, failure, lease: nil))
    }

    /// Completes the one job of this type there is.
    ///
    /// - Returns: the variables that it had.
    @discardableResult
    func answer(_ type: String, _ variables: [String: String] = [:]) throws -> [String: String] {
        let job = try job(type)
        try complete(job.key, variables)
        return job.texts
    }

    /// The types of the jobs that workers can get.
    func offered() throws -> [String] {
        try StateDump.jobs(state).filter { $0.state == .activatable }.map(\.type)
    }

    /// Lets time pass until the next thing is due.
    ///
    /// - Returns: how long that took.
    func awaitNext() throws -> Int64 {
        let wait = try #require(try state.nextDueTime()).rawValue - now.rawValue
        try pass(milliseconds: wait)
        return wait
    }
}

extension Answer.ActivatedJob {
    var texts: [String: String] {
        Dictionary(uniqueKeysWithValues: variables.entries.map { ($0.name, String(decoding: $0.value, as: UTF8.self)) })
    }
}
