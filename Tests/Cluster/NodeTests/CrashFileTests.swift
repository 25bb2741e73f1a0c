import Basics
import Foundation
import ProcessEngine
import RaftCore
import ReplicaCore
import Synchronization
import Testing

@testable import Node

@Suite struct CrashFileTests {
    private static let start = ExecutionMark(kind: .start, id: -7, name: "order")
    private static let job = ExecutionMark(kind: .job, id: 12)

    /// Runs of one node's process, each ending as told.
    private final class Runs {
        let path = "\(FileManager.default.temporaryDirectory.path)/thalweg-test-\(UUID().uuidString)"

        deinit { try? FileManager.default.removeItem(atPath: path) }

        /// - Returns: what was known at the start.
        @discardableResult
        func run(_ body: (CrashFile) throws -> Void = { _ in }) throws -> [CrashRecord] {
            // The folder's lock goes with it, as it does when the process ends.
            let folder = try DataFolder(path: path)
            let file = try CrashFile(folder: folder)
            let known = file.takeCrashes()
            try body(file)
            return known
        }
    }

    private func onOwnThread(_ body: @escaping @Sendable () -> Void) {
        let done = DispatchSemaphore(value: 0)
        startThread("other") {
            body()
            done.signal()
        }
        done.wait()
    }

    @Test func `a fault is counted against what its own thread was executing`() throws {
        let runs = Runs()
        try runs.run { file in
            let marker = file.marker(group: 1)
            marker.willExecute(Self.start)
            file.noteFault()
        }
        #expect(try runs.run() == [CrashRecord(group: 1, mark: Self.start, times: 1)])
        #expect(try runs.run() == [CrashRecord(group: 1, mark: Self.start, times: 1)], "counted once")
    }

    @Test func `a fault of another thread blames nobody`() throws {
        let runs = Runs()
        try runs.run { file in
            file.marker(group: 1).willExecute(Self.start)
            onOwnThread { file.noteFault() }
        }
        #expect(try runs.run().isEmpty)
    }

    @Test func `with two threads at work only the one that fails is blamed`() throws {
        let runs = Runs()
        try runs.run { file in
            file.marker(group: 1).willExecute(Self.start)
            onOwnThread {
                file.marker(group: 0).willExecute(Self.job)
                file.noteFault()
            }
        }
        #expect(try runs.run() == [CrashRecord(group: 0, mark: Self.job, times: 1)])
    }

    @Test func `what is over when the fault comes is not blamed`() throws {
        let runs = Runs()
        try runs.run { file in
            let marker = file.marker(group: 1)
            marker.willExecute(Self.start)
            marker.didExecute()
            file.noteFault()
        }
        #expect(try runs.run().isEmpty)
    }

    @Test func `nothing is forgotten until it is settled`() throws {
        let runs = Runs()
        for _ in 0..<2 {
            try runs.run { file in
                file.marker(group: 1).willExecute(Self.start)
                file.noteFault()
            }
        }
        for _ in 0..<3 { #expect(try runs.run() == [CrashRecord(group: 1, mark: Self.start, times: 2)]) }

        try runs.run { $0.forget(1, Self.start) }

        #expect(try runs.run().isEmpty)
    }

    @Test func `a long name is cut and found again`() throws {
        let mark = ExecutionMark(kind: .message, id: 1, name: String(repeating: "x", count: 1_000))
        let runs = Runs()
        try runs.run { file in
            file.marker(group: 1).willExecute(mark)
            file.noteFault()
        }
        try runs.run { $0.forget(1, mark) }
        #expect(try runs.run().isEmpty)
    }

    @Test func `long names that begin alike are told apart`() throws {
        let names = ["a", "b"].map { String(repeating: "x", count: 300) + $0 }
        let marks = names.map { ExecutionMark(kind: .activation, id: 0, name: $0) }
        let runs = Runs()
        for mark in marks {
            try runs.run { file in
                file.marker(group: 1).willExecute(mark)
                file.noteFault()
            }
        }

        let known = try runs.run()
        #expect(known.count == 2)
        #expect(known.map(\.times) == [1, 1])
        #expect(known.map(\.mark.name) == names.map { ExecutionMark.fitting($0) })
        try runs.run { $0.forget(1, marks[0]) }
        #expect(try runs.run().map(\.mark) == [CrashFile.kept(marks[1])])
    }

    @Test func `two crashes anywhere are enough, and a settled one counts no more`() throws {
        let runs = Runs()
        try runs.run { file in
            file.marker(group: 1).willExecute(Self.start)
            file.noteFault()
        }
        try runs.run()
        let folder = try DataFolder(path: runs.path)
        let reported = Mutex<[ExecutionMark]>([])
        let blame = CrashTracker(file: try CrashFile(folder: folder)) { group, input in
            #expect(group == 1)
            if case .poisoned(let mark, _) = input { reported.withLock { $0.append(mark) } }
        }
        #expect(blame.own == [CrashRecord(group: 1, mark: Self.start, times: 1)])
        blame.reportGuilty()
        #expect(reported.withLock { $0 }.isEmpty)
        blame.note([CrashRecord(group: 1, mark: Self.job, times: 2)], of: NodeID(2))
        blame.note([CrashRecord(group: 1, mark: Self.start, times: 1)], of: NodeID(3))
        #expect(reported.withLock { $0 } == [Self.job, Self.start])

        blame.settle(Self.start, group: 1)
        blame.note([CrashRecord(group: 1, mark: Self.start, times: 1)], of: NodeID(2))

        #expect(blame.own.isEmpty)
        #expect(reported.withLock { $0 }.count == 2)
    }
}
