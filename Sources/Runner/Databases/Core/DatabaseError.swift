package import JobKit

/// What a database or its driver has refused, classified by what a job can do about it.
package struct DatabaseError: Error, Sendable, CustomStringConvertible {
    package enum Kind: Sendable {
        /// A row violates a constraint, or a value does not fit. Other rows may be fine.
        case data
        /// A deadlock, a lock timeout or a lack of resources. Roll back, and try again.
        case retryable
        /// The session is unusable, or could not be opened. The outcome of a commit is unknown.
        case connectionLost
        /// The server has refused the user or the password.
        case login
        /// Wrong SQL, a missing table or a missing privilege.
        case statement
    }

    package let kind: Kind
    package let message: String
    /// The SQLSTATE; empty if there is none.
    package let state: String

    package init(_ kind: Kind, _ message: String, state: String = "") {
        (self.kind, self.message, self.state) = (kind, String(message.prefix(1_000)), state)
    }

    /// Classifies by the standard's classes of SQLSTATE, and PostgreSQL's.
    init(state: String, _ message: String) {
        let kind: Kind =
            switch (state.prefix(2), state) {
            case ("21", "21000"), ("22", _), ("23", _), ("44", _), ("P0", _), (_, "45000"): .data
            // A row that is too large for an index.
            case (_, "54000"): .data
            case ("08", _), (_, "57P01"), (_, "57P02"), (_, "57P03"), (_, "25P03"): .connectionLost
            case ("40", _), ("53", _), ("58", _), (_, "55P03"), (_, "57014"), (_, "HYT00"), (_, "HYT01"): .retryable
            case ("28", _): .login
            default: .statement
            }
        self.init(kind, message, state: state)
    }

    package var description: String { message + (state.isEmpty ? "" : " (SQLSTATE \(state))") }

    /// Whether it may come from a unique or foreign key. Only PostgreSQL has states that tell all constraints apart.
    package var concernsKey: Bool {
        ["23000", "23503", "23505", "23P01"].contains(state)
            || ["UNIQUE constraint", "FOREIGN KEY constraint"].contains(where: message.hasPrefix)
    }

    /// How it fails a job.
    package var failure: JobFailure {
        switch kind {
        case .data: JobFailure("SQL_DATA", description, isFinal: true)
        case .retryable: JobFailure("SQL_BUSY", description)
        case .connectionLost: JobFailure("NETWORK", description)
        case .login: JobFailure("LOGIN", description, isFinal: true)
        case .statement: JobFailure("SQL", description, isFinal: true)
        }
    }

    static let valueTooLarge = DatabaseError(
        .statement,
        "A value has more than \(SQLValue.sizeLimit >> 20) MiB. Leave its column out, or read it in parts"
    )
}
