import Basics
import Gateway
import Node
import Objects
import StateMachine

/// Finds out where chunks are, for a switch-over and after a takeover.
extension ChunkExchange {
    private static let pause = Duration.milliseconds(250)

    /// Waits until every object is as durable on the present voters as a new one would be.
    ///
    /// - Returns: what is still missing at the deadline; nil if nothing is.
    func awaitQuorum(until deadline: ContinuousClock.Instant) async -> String? {
        do {
            // These may have stored chunks on the former voters, and commit later.
            var uploads = try await openUploads()
            while !uploads.isEmpty {
                guard .now < deadline else { return "uploads of objects are in progress (\(uploads.count))" }
                try await Task.sleep(for: Self.pause)
                uploads.formIntersection(try await openUploads())
            }
            var open = try await withoutQuorum(Array(survey().needed))
            guard !open.isEmpty else { return nil }
            for node in holders.all { _ = try? await ask(.round, of: node, timeout: .seconds(5)) }
            while !open.isEmpty {
                guard .now < deadline else { return "chunks of objects are still being copied (\(open.count) to go)" }
                try await Task.sleep(for: Self.pause)
                open = try await withoutQuorum(open)
            }
            return nil
        } catch {
            return "the copies of objects cannot be checked now (\(BlobFailure(error)))"
        }
    }

    func openUploads() async throws -> Set<Key> {
        var keys: Set<Key> = []
        try await forEachRow(of: .upload) { if case .integer(let key) = $0.values[0] { keys.insert(Key(key)) } }
        return keys
    }

    /// Leaves out the chunks that are lost, since waiting does not bring them back.
    private func withoutQuorum(_ chunks: [ChunkName]) async throws -> [ChunkName] {
        let holders = holders
        let found = try await places(of: chunks)
        let isAnyAway = holders.all.contains { $0 != base.node && !connected.contains($0) }
        return chunks.filter { chunk in found[chunk].map { !holders.isQuorum($0) } ?? isAnyAway }
    }

    /// The reachable nodes that have each chunk. Chunks that none has are left out.
    func places(of chunks: [ChunkName]) async throws -> [ChunkName: Set<NodeID>] {
        var places: [ChunkName: Set<NodeID>] = [:]
        for node in connected.union([base.node]) {
            let absent = try await lacking(chunks, on: [node])
            for chunk in chunks where !absent.contains(chunk) { places[chunk, default: []].insert(node) }
        }
        return places
    }
}
