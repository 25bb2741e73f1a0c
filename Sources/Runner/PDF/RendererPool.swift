import Foundation
import JobKit
import Synchronization
import System

/// The renderers of one runner: at most one for each processor, kept between jobs because starting one takes longer
/// than most documents do.
final class RendererPool: JobResource {
    /// Less than the time after which an idle renderer exits.
    private static let idleMilliseconds: Int64 = 240_000
    private static let rendererLimit = 8

    private let python: String
    private let slots = MonotonicSemaphore(value: min(ProcessInfo.processInfo.activeProcessorCount, rendererLimit))
    private let idle = Mutex<[(renderer: Renderer, since: Int64)]>([])

    // The system's packages are for this Python, whichever comes first on the PATH.
    init(_ allowances: Allowances) { python = allowances.environment["THALWEG_PDF_PYTHON"] ?? "/usr/bin/python3" }

    func shutDown() async { idle.withLock { $0 = [] } }

    /// Blocks until a renderer is free.
    func withRenderer<Value>(for limits: RenderLimits, _ attempt: Attempt, _ body: (Renderer) throws -> Value) throws
        -> Value
    {
        while !slots.wait(seconds: 1) { try attempt.check() }
        defer { slots.signal() }
        // What earlier documents have left must not use up this one's memory.
        let used = takeIdle().flatMap { $0.residentBytes <= (limits.megabytes << 20) / 2 ? $0 : nil }
        let renderer = try used ?? Renderer(python: python)
        defer {
            renderer.removeFiles()
            if renderer.isReusable { idle.withLock { $0.append((renderer, Attempt.now)) } }
        }
        return try body(renderer)
    }

    /// The one that was used last, so that those that are not needed exit.
    private func takeIdle() -> Renderer? {
        idle.withLock { idle in
            idle.removeAll { Attempt.now - $0.since > Self.idleMilliseconds || !$0.renderer.isReusable }
            return idle.popLast()?.renderer
        }
    }
}
