import Testing

@testable import thalweg_bench

@Suite
struct CallgrindCountsTests {
    private static let profile = """
        # callgrind format
        events: Ir sysCount sysTime
        ob=/bin/thalweg
        fn=main
        0 100
        cob=/lib/libmimalloc.so.2
        cfn=malloc
        calls=3 0
        0 60
        cob=/lib/libmimalloc.so.2
        cfn=malloc_usable_size
        calls=5 0
        0 10
        cfn=swift_slowAlloc
        calls=7 0
        +2 9
        cob=/slow-clock.so
        cfn=clock_gettime
        calls=4 0
        * 8 4 1
        -1 1
        ob=/lib/libmimalloc.so.2
        fn=malloc
        0 40
        cob=/lib/libmimalloc.so.2
        cfn=mi_heap_malloc
        calls=3 0
        0 20
        ob=/lib/libc.so.6
        fn=syscall
        0 8 4 1
        fn=write
        0 2 6 30
        totals: 151 10 31

        """

    @Test func `costs of callees count once, and clocks and the allocator's own calls not at all`() throws {
        let counts = try CallgrindCounts(profile: Array(Self.profile.utf8))

        #expect(counts.instructions == 151)
        #expect(counts.allocations == 3)
        #expect(counts.systemCalls == 6)
    }

    @Test func `a profile without system calls is refused`() {
        #expect(throws: BenchError.self) { try CallgrindCounts(profile: Array("events: Ir\n0 1\n".utf8)) }
    }
}
