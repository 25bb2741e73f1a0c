import Basics
import Foundation
import Synchronization
import TestCatalogue
import Testing

@testable import StateStore

/// Old generations are removed while other threads still know their paths.
@Suite struct StateFolderTests {
    /// Removes generation 0 many times, each time while another thread does something in its folder again and again.
    private func removeGeneration(beside work: @escaping @Sendable (_ path: String) -> Void) throws {
        try withFolder { top in
            let folder = try StateFolder(path: top, historyPath: nil, group: 1)
            let old = folder.path(of: 0)
            try Folder.make(folder.path(of: 1))
            for _ in 0..<50 {
                // given
                try Folder.make(old)
                for name in 0..<20 { Self.touch("\(old)/\(name)") }
                let (began, ended) = (DispatchSemaphore(value: 0), DispatchSemaphore(value: 0))
                let isOver = Atomic(false)
                Thread.detachNewThread {
                    began.signal()
                    while !isOver.load(ordering: .relaxed) { work(old) }
                    ended.signal()
                }
                defer {
                    isOver.store(true, ordering: .relaxed)
                    ended.wait()
                }
                began.wait()

                // when
                try folder.removeAll(except: 1)

                // then
                try #require(try Folder.names(in: folder.path) == ["1"])
            }
        }
    }

    private static func touch(_ path: String) {
        let descriptor = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0o600)
        if descriptor >= 0 { close(descriptor) }
    }

    @Test func `a reader that makes its write-ahead file anew does not keep a generation from being removed`() throws {
        try removeGeneration { Self.touch("\($0)/state.db-wal") }
    }

    @Test func `a folder may be removed by two threads at once`() throws {
        try removeGeneration { try? Folder.removeTree($0) }
    }

    @Test func `what a crash has left half removed goes the next time`() throws {
        try withFolder { top in
            let folder = try StateFolder(path: top, historyPath: nil, group: 1)
            for name in ["0", "1", "garbage"] {
                try Folder.make("\(folder.path)/\(name)")
                Self.touch("\(folder.path)/\(name)/state.db")
            }

            try folder.removeAll(except: 1)

            #expect(try Folder.names(in: folder.path) == ["1"])
            #expect(try Folder.names(in: folder.path(of: 1)) == ["state.db"])
        }
    }
}
