package import Basics
import Records

/// A machine without a log, on a state in memory, by the rules of the newest feature level. Rehearsals, the tests of
/// projects and our own tests all start from it, so that none of them runs other rules than a server.
package final class MemoryMachine {
    package let machine: GroupMachine
    package let state: any TransactionalState
    /// The last counter that was issued.
    package var keyCounter: Int64
    /// The events that have brought the state to its level.
    package private(set) var rise: [Event] = []
    private let follower: (any GroupState)?
    private var requestCount: UInt64 = 0

    /// Opens a batch on the state.
    ///
    /// - Parameters:
    ///   - follower: gets each event as bytes, as if from the log.
    ///   - level: only for the tests of upgrades.
    package init(
        _ machine: GroupMachine,
        on state: any TransactionalState,
        follower: (any GroupState)? = nil,
        keyCounter: Int64 = 0,
        level: FeatureLevel? = nil
    ) throws {
        (self.machine, self.state, self.follower, self.keyCounter) = (machine, state, follower, keyCounter)
        try machine.reload(from: state)
        try state.begin()
        if let raise = machine.raise(to: level ?? machine.catalogue.featureLevel) {
            rise = try execute(.scheduled(raise), at: 0).events
        }
    }

    /// Executes one input. An error leaves the state unchanged.
    @discardableResult
    package func execute(_ input: MachineInput, at now: GroupTime) throws -> ProcessingResult {
        try state.setSavepoint()
        let result: ProcessingResult
        do {
            result = try machine.process(input, state: state, now: now, keyCounter: &keyCounter)
        } catch {
            try state.rollBackToSavepoint()
            try machine.forgetUncommitted(from: state)
            throw error
        }
        try state.releaseSavepoint()
        guard let follower else { return result }
        for event in result.events {
            var writer = ByteWriter()
            event.write(to: &writer)
            var reader = ByteReader(writer.bytes)
            try machine.catalogue.event(from: &reader).apply(to: follower)
        }
        return result
    }

    /// Executes a client's command as a new request.
    @discardableResult
    package func send(_ command: Command, at now: GroupTime) throws -> ProcessingResult {
        if let refusal = command.content.sizeRefusal { throw refusal }
        requestCount += 1
        let id = RequestID.gateway(GatewayID(.local, incarnation: 1), sequence: requestCount)
        return try execute(.client(RequestedCommand(id: id, command: command)), at: now)
    }
}
