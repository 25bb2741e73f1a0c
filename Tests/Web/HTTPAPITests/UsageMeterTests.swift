import Identity
import ProcessEngine
import Synchronization
import Testing

@testable import HTTPAPI
@testable import IdentityFeature

@Suite(.timeLimit(.minutes(10))) struct UsageMeterTests {
    private static let one = TenantUsage(runningInstances: 1)
    private static let quota = TenantQuota(runningInstances: 1)

    @Test func `an instance counts although it was committed only after the next measurement`() async throws {
        let committed = Mutex(TenantUsage())
        let meter = UsageMeter { _ in committed.withLock { $0 } }
        try await meter.admit(Self.one, to: "north", within: Self.quota)
        #expect(await meter.usage(of: "north") == TenantUsage())
        committed.withLock { $0 = Self.one }

        let refusal = await #expect(throws: Problem.self) {
            try await meter.admit(Self.one, to: "north", within: Self.quota)
        }

        #expect(refusal?.status == 429)
    }

    @Test func `an instance that never shows in the state gives its room back`() async throws {
        let meter = UsageMeter { _ in TenantUsage() }

        for _ in 0..<3 { try await meter.admit(Self.one, to: "north", within: Self.quota) }
    }
}
