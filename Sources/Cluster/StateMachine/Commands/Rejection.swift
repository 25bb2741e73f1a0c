package import Records

/// Why a command was refused. A rejection is answered and changes nothing: it leaves no receipt either.
package struct Rejection: Error, Hashable, Sendable {
    package enum Code: UInt8, Hashable, Sendable, CaseIterable {
        case invalidArgument = 1
        case notFound = 2
        case alreadyExists = 3
        case invalidState = 4
        case forbidden = 5
        /// A capacity limit is reached. The only code that is not the caller's fault: the request may be retried
        /// unchanged.
        case resourceExhausted = 6

        /// The name used in answers.
        package var name: String {
            switch self {
            case .invalidArgument: "INVALID_ARGUMENT"
            case .notFound: "NOT_FOUND"
            case .alreadyExists: "ALREADY_EXISTS"
            case .invalidState: "INVALID_STATE"
            case .forbidden: "FORBIDDEN"
            case .resourceExhausted: "RESOURCE_EXHAUSTED"
            }
        }
    }

    package let code: Code
    /// The message for the client.
    package let reason: String

    package init(_ code: Code, _ reason: String) {
        self.code = code
        self.reason = reason
    }
}

extension Rejection: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(code.rawValue)
        writer.write(reason)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(try reader.enumeration(Code.self), try reader.string())
    }
}

/// The result of a dry run. Throwing it rolls back everything that the command did.
package struct Rehearsal: Error, Hashable, Sendable {
    package let answer: Answer
    /// Units of work that were done for it (`ProcessingResult.work`).
    package let work: Int

    package init(_ answer: Answer, work: Int) {
        self.answer = answer
        self.work = work
    }
}

/// An internal error while executing a command. The command is rolled back and reported as failed.
package struct ExecutionFault: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
