import Foundation
import Synchronization
import System

/// What the directory has last said about a user.
package struct DirectoryStanding: Sendable {
    /// Nil if it no longer admits them.
    package let claims: ProviderClaims?
    /// In milliseconds since 1970.
    package let seenAt: Int64
    /// False if the directory could not be asked again in time.
    package fileprivate(set) var isCurrent = true
    fileprivate let asked = ContinuousClock.now

    static var now: Int64 { Int64(Date().timeIntervalSince1970 * 1_000) }

    init(_ claims: ProviderClaims?) {
        self.claims = claims
        self.seenAt = claims?.seenAt ?? Self.now
    }
}

/// Keeps the directory's answers about users who are active, and renews each in the background before it is too old.
/// During an outage it gives the last answer without waiting.
final class DirectoryWatch: Sendable {
    private struct State {
        var answers: [String: DirectoryStanding] = [:]
        var running: [String: Task<Void, Never>] = [:]
        var failedAt: ContinuousClock.Instant?

        func hasFailed(within time: Duration) -> Bool { failedAt.map { .now - $0 < time } ?? false }
    }

    private static let answerLimit = 20_000

    private let memory: Duration
    /// After a failure, nothing is asked for so long.
    private let pause: Duration
    private let logger: Logger
    /// Not those of logins, so that a flood of guesses cannot keep a revocation from being noticed.
    private let lanes = (0..<2).map { _ in SlowWorkQueue("directory watch", limit: DirectoryWatch.answerLimit) }
    private let state = Mutex(State())

    init(memory: Duration, logger: Logger) {
        self.memory = memory
        self.pause = min(.seconds(5), memory / 2)
        self.logger = logger
    }

    /// The claims in an answer that is not too old.
    func recent(_ key: String) -> ProviderClaims? {
        state.withLock { $0.answers[key] }.flatMap { .now - $0.asked < memory ? $0.claims : nil }
    }

    func note(_ standing: DirectoryStanding, as key: String) {
        state.withLock { state in
            if state.answers.count >= Self.answerLimit {
                state.answers = state.answers.filter { .now - $0.value.asked < memory }
                if state.answers.count >= Self.answerLimit / 2 { state.answers = [:] }
            }
            state.answers[key] = standing
        }
    }

    /// Takes no room for a key that it does not have.
    func withdraw(_ key: String) {
        state.withLock { if $0.answers[key] != nil { $0.answers[key] = DirectoryStanding(nil) } }
    }

    /// - Parameter ask: blocks, and throws only for an outage.
    /// - Returns: nil if there has never been an answer.
    func standing(_ key: String, ask: @escaping @Sendable () throws -> ProviderClaims?) async -> DirectoryStanding? {
        let awaited = state.withLock { state -> Task<Void, Never>? in
            let age: Duration = state.answers[key].map { .now - $0.asked } ?? memory
            guard age >= memory / 2, !state.hasFailed(within: pause) else { return nil }
            let task = state.running[key] ?? Task { await renew(key, ask) }
            state.running[key] = task
            return age < memory || state.hasFailed(within: memory / 2) ? nil : task
        }
        await awaited?.value
        guard var standing = state.withLock({ $0.answers[key] }) else { return nil }
        standing.isCurrent = .now - standing.asked < memory
        return standing
    }

    private func renew(_ key: String, _ ask: @escaping @Sendable () throws -> ProviderClaims?) async {
        _ = await lanes[key.hashValue & 1].run { [self] in
            // Otherwise each question in the queue would wait for a silent server.
            guard !state.withLock({ $0.hasFailed(within: pause) }) else { return }
            do {
                note(DirectoryStanding(try ask()), as: key)
                state.withLock { $0.failedAt = nil }
            } catch {
                state.withLock { $0.failedAt = .now }
                logger.error("cannot use the directory", metadata: ["error": "\(error)"])
            }
        }
        state.withLock { $0.running[key] = nil }
    }
}
