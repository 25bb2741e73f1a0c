import Foundation
import JSON
import ProcessKit

/// Content whose chunks all differ, and differ by the seed.
func blobContent(bytes count: Int, seed: UInt8) -> [UInt8] {
    var bytes = [UInt8](repeating: seed, count: count)
    for place in stride(from: 0, to: count, by: 4_099) { bytes[place] = UInt8(truncatingIfNeeded: place / 4_099 % 251) }
    return bytes
}

/// What the tests of objects do with a server. All their objects are in the collection `c`.
extension TestServer {
    /// Has garbage go, and damage be found, within seconds.
    static let tidying = ["--object-grace", "1s", "--scan-interval", "1"]

    func object(_ method: String, _ name: String, _ body: [UInt8] = [], _ fields: String...) async throws -> HTTPReply {
        var request = HTTPRequest(
            method: method,
            path: "/thalweg/v1/objects/c/\(name)",
            body: body,
            contentType: "image/png"
        )
        request.fields = fields
        return try await send(request)
    }

    /// Again while the cluster has no leader, or has not connected yet.
    func put(_ name: String, _ content: [UInt8]) async throws {
        _ = try await eventually("a put of \(name)") {
            let reply = try await object("PUT", name, content)
            guard reply.isSuccess || reply.status == 503 || reply.status == 504 else { throw Failure("\(reply)") }
            return reply.isSuccess ? true : nil
        }
    }

    func has(_ name: String, _ content: [UInt8]) async throws -> Bool {
        try await eventually("an answer for \(name)") {
            let reply = try await object("GET", name)
            return reply.status == 503 ? nil : reply.status == 200 && Data(reply.body) == Data(content)
        }
    }

    static func chunkFiles(in folder: String) -> [String] {
        Files.names(in: "\(folder)/objects").filter { $0 != "incoming" }.flatMap { shelf in
            Files.names(in: "\(folder)/objects/\(shelf)").map { "\(folder)/objects/\(shelf)/\($0)" }
        }.sorted()
    }

    var chunkFiles: [String] { Self.chunkFiles(in: data) }

    func untilChunks(_ count: Int) async throws {
        _ = try await eventually("\(count) chunks in \(data)") {
            chunkFiles.count == count ? true : nil
        }
    }

    static func flipBit(in path: String) throws {
        var bytes = try Files.read(path)
        bytes[bytes.count / 2] ^= 1
        try Files.write(bytes, to: path)
    }
}
