import Foundation
import System
import Testing

@Suite struct MonotonicSemaphoreTests {
    @Test func `each permit is taken once, and who gave up waiting is in nobody's way`() {
        let semaphore = MonotonicSemaphore(value: 2)

        let first = (0..<3).map { _ in semaphore.wait(seconds: 0) }
        semaphore.signal()
        let second = (0..<2).map { _ in semaphore.wait(seconds: 0) }

        #expect(first == [true, true, false])
        #expect(second == [true, false])
    }

    @Test func `threads that share few permits all get their turns`() {
        let (permits, finished) = (MonotonicSemaphore(value: 2), MonotonicSemaphore(value: 0))

        for _ in 0..<6 {
            Thread.detachNewThread {
                for _ in 0..<100 {
                    guard permits.wait(seconds: 30) else { return }
                    permits.signal()
                }
                finished.signal()
            }
        }

        let areFinished = (0..<6).allSatisfy { _ in finished.wait(seconds: 60) }
        #expect(areFinished)
    }
}
