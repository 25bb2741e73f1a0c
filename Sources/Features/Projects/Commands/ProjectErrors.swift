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

    /// Ends a sentence about a file that may belong to another program.
    static let ignoring = "list it under 'ignore' in \(Project.manifestName)"

    /// The same error, with the advice for such a file.
    static func ofStrayFile(_ error: any Error) -> any Error {
        guard let failure = ClientFailure(ofProject: error) else { return error }
        let message = failure.message + "\nIf it is no part of the project, \(ignoring)."
        return ClientFailure(code: failure.code, message: message)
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
