import Basics
import ProcessEngine
import Records
import StateStore
import TestCatalogue
import Testing

@testable import ReplicaCore

/// A parallel loop of jobs does not run far ahead of its workers.
@Suite struct LoopPaceTests {
    private static let model = ReplicaHarness.model(
        """
        <serviceTask id="t"><extensionElements><zeebe:taskDefinition type="work"/></extensionElements>\
        <multiInstanceLoopCharacteristics><loopCardinality>200</loopCardinality></multiInstanceLoopCharacteristics>\
        </serviceTask><sequenceFlow id="a" sourceRef="s" targetRef="t"/>
        """
    )

    private func harness() throws -> ReplicaHarness {
        var limits = EngineLimits()
        (limits.loopLead, limits.stepsPerCommand) = (20, 10)
        let harness = try ReplicaHarness(engineLimits: limits)
        try harness.define(Self.model)
        return harness
    }

    /// A loop whose first job is completed right behind its start.
    private func begun() throws -> ReplicaHarness {
        let harness = try self.harness()
        harness.holdsPersisting = true
        try harness.submit(ReplicaHarness.create)
        let job = try #require(try self.jobs(harness).first)
        try harness.submit(.completeJob(job.key, variables: VariableDocument(), lease: nil))
        harness.holdsPersisting = false
        try harness.finishPersisting()
        return harness
    }

    private func jobs(_ harness: ReplicaHarness) throws -> [JobRecord] {
        try harness.state.rows(JobRecord.self).scan(limit: .max)
    }

    @Test func `a loop that nobody works on begins all its instances at once`() throws {
        let harness = try self.harness()

        try harness.submit(ReplicaHarness.create)

        #expect(try self.jobs(harness).count == 200)
    }

    @Test func `a loop that is ahead of its workers goes on slowly, until all its instances have begun`() throws {
        let harness = try self.begun()
        let first = try self.jobs(harness).count
        #expect(first > 20 && first < 60)
        let turn = harness.time + 200
        try harness.save()
        #expect(try self.jobs(harness).count == first && harness.replica.wakeTime == turn)

        try harness.step([], at: turn)
        #expect(try self.jobs(harness).count == first + 10)

        for _ in 0..<20 { try harness.pass(milliseconds: 200) }
        #expect(try self.jobs(harness).count == 200)
    }

    @Test func `a loop that outruns a save waits for it, and clients do not`() throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 2
        let state = try SQLiteState.inMemory(options: StateOptions(unsavedBytes: 40_000))
        let harness = try ReplicaHarness(state: state, engineLimits: limits)
        try harness.define(Self.model)
        harness.holdsSaving = true

        try harness.submit(ReplicaHarness.create)

        #expect(try self.jobs(harness).count < 200)
        #expect(harness.jobs(try harness.submit(ReplicaHarness.activate()))?.count == 1)
        harness.holdsSaving = false
        try harness.step([.saved])
        #expect(try self.jobs(harness).count == 200)
    }

    @Test func `workers that catch up never wait for the loop`() throws {
        let harness = try self.begun()

        for _ in 1..<200 {
            let job = try #require(harness.jobs(try harness.submit(ReplicaHarness.activate()))?.first)
            try harness.submit(.completeJob(job.key, variables: VariableDocument(), lease: nil))
        }

        #expect(try self.jobs(harness).allSatisfy { $0.state == .completed })
    }
}
