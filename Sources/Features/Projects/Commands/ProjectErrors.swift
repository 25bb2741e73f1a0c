import BPMNParsing
import CommandLineClient
import ProcessKit
import StateMachine

extension ClientFailure {
    /// What is wrong with a project's files; nil for any other error.
    init?(ofProject error: any Error) {
        switch error {
        case let failure as ClientFailure: self = failure
        case let rejection as Rejection: self = .usage(rejection.reason)
        case is BPMNError, is SystemFailure: self = .usage("\(error)")
        default: return nil
        }
    }
}

extension CommonOptions {
    /// Like `perform`, and reports faults of a project's files as usage errors.
    func performOnProject(_ body: (Session) async throws -> Void) async throws {
        try await perform { session in
            do { try await body(session) } catch { throw ClientFailure(ofProject: error) ?? error }
        }
    }
}
