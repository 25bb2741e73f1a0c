package import Basics
import Records

/// A client's command to the engine, which runs as steps of an `Execution`.
package protocol EngineCommand: CommandKind {
    /// The variables in the command.
    var document: VariableDocument? { get }

    /// - Returns: nil when the answer comes later.
    /// - Throws: `Rejection` for an invalid command, which is then rolled back.
    func execute(in execution: Execution, as request: RequestID) throws -> Answer?

    /// The result of a retried request with this receipt, from the current state.
    ///
    /// - Throws: a rejection, if the request was rejected.
    func repetition(_ receipt: Receipt, in execution: Execution) throws -> Repetition
}

extension EngineCommand {
    package var group: GroupID { EngineGroups.instances }
    package var document: VariableDocument? { nil }
    package var byteCount: Int { document?.byteCount ?? 0 }
    package var sizeRefusal: Rejection? { document.flatMap { CommandSize.refusal(of: $0) } }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        try Execution.run(in: transaction) { try execute(in: $0, as: request) }
    }

    package func repetition(_ receipt: Receipt, in transaction: Transaction) throws -> Repetition {
        try repetition(receipt, in: Execution(transaction))
    }

    package func repetition(_ receipt: Receipt, in execution: Execution) throws -> Repetition {
        try execution.receipts.repetition(receipt, tenantID: tenantID)
    }
}

/// A command that the engine issues itself.
protocol EngineInternalCommand: InternalCommandKind {
    func execute(in execution: Execution) throws
}

extension EngineInternalCommand {
    func execute(in transaction: Transaction) throws {
        try Execution.run(in: transaction) { try execute(in: $0) }
    }
}
