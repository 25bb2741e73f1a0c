import Basics
import Gateway
package import HTTPAPI
import JSON
package import LakeTables
import Node
import StateMachine

/// Watching and operating the lake. Any node forwards a request to the writer.
enum LakeRoutes {
    private static let path = "/thalweg/v1/lake"
    private static let note = "409 without `--lake`"

    static let routes: [Route] = [
        Route(
            .GET,
            path,
            "Show the lake's lag and tables",
            needs: .cluster(.readSystem),
            gives: [
                "location": .text, "writer lagMilliseconds": .integer, "failure": .text.orNull,
                "committedAt": .date.orNull, "tables": [["name": .text, "version files rows bytes": .integer]],
                "gaps": [.variables], "verifying": .text.orNull,
            ],
            note: note
        ) { call in .json(try await call.order(LakeOrder(.status))) },
        simple("flush", "Write all that was acknowledged to the lake", .flush),
        simple("resume", "Have the lake go on despite lost events or files", .resume),
        Route(
            .POST,
            path + "/compaction",
            "Merge the lake's small files",
            needs: .cluster(.updateSystem),
            audit: .cluster.action("COMPACT"),
            takes: ["vacuum?": .boolean],
            gives: ["mergedFiles": .integer],
            note: note
        ) { call in
            let vacuums = try call.object(isRequired: false).bool("vacuum") ?? false
            return .json(try await call.order(LakeOrder(vacuums ? .compactAndVacuum : .compact)))
        },
        Route(
            .POST,
            path + "/verification",
            "Compare the lake with the history, or repair it",
            needs: .cluster(.updateSystem),
            audit: .cluster.action("VERIFY"),
            takes: ["repair?": .boolean],
            gives: [
                "isSound isRepaired": .boolean, "comparedFrom": .date.orNull, "problems": [.text], "gaps": [.variables],
                "tables": [["name": .text, "rows missingRows extraRows damagedFiles": .integer]],
            ],
            note: note
        ) { call in
            let repairs = try call.object(isRequired: false).bool("repair") ?? false
            return .json(try await call.order(LakeOrder(repairs ? .repair : .verify)))
        },
        Route(
            .POST,
            path + "/erasure",
            "Erase process instances from the lake",
            needs: .administrator,
            audit: .cluster.action("ERASE"),
            takes: ["processInstanceKeys": .list(.key)],
            gives: ["erasedRows": .integer],
            note: note,
            handler: erase
        ),
    ]

    private static func simple(_ name: String, _ summary: String, _ action: LakeOrder.Action) -> Route {
        Route(
            .POST,
            "\(path)/\(name)",
            summary,
            needs: .cluster(.updateSystem),
            audit: .cluster.action(name.uppercased()),
            takes: [:],
            gives: [:],
            note: note
        ) { call in
            _ = try call.object(isRequired: false)
            return .json(try await call.order(LakeOrder(action)))
        }
    }

    @Sendable
    private static func erase(_ call: Call) async throws -> Response {
        let name = "processInstanceKeys"
        let texts = try call.object().strings(name, limit: LakeOrder.keyLimit) ?? []
        guard !texts.isEmpty else { throw Problem.invalid("'\(name)' must have at least one key") }
        let keys = try texts.map { try Call.key($0, name: name).rawValue }
        call.note?.set(description: "process instances " + Problem.shortened(texts.joined(separator: ", "), to: 500))
        return .json(try await call.order(LakeOrder(.erase, keys: keys)))
    }
}

extension Call {
    private static var noLake: Problem {
        Problem(status: 409, title: "INVALID_STATE", detail: "This server has no lake. Start it with --lake")
    }

    /// - Throws: a `Problem` without `--lake`, or while its folder is out of reach.
    package func lake() throws -> LakeReader {
        guard let reader = services[LakeReader.self] else { throw Self.noLake }
        // Each reader would wait for ever, with a thread and a place among the waiting requests.
        if let trouble = services[LakeService.self]?.node.configuration.shares.trouble(of: "--lake") {
            throw Problem(status: 503, title: "UNAVAILABLE", detail: "The lake's folder \(trouble). Ask another node")
        }
        return reader
    }

    /// Returns when the tables contain everything that was acknowledged before. Callers who may not flush the lake
    /// share a bounded rate of commits.
    package func flushLake() async throws {
        let mayFlush = access.map { $0.allows(.updateSystem) && $0.belongs(to: defaultTenantID) } ?? true
        _ = try await order(LakeOrder(mayFlush ? .flush : .pacedFlush))
    }

    fileprivate func order(_ order: LakeOrder) async throws -> JSONValue {
        guard let service = services[LakeService.self] else { throw Self.noLake }
        switch try await waiting({ await service.perform(order) }) {
        case .done(let result): return result
        case .failed(let reason): throw Problem(status: 503, title: "UNAVAILABLE", detail: reason)
        }
    }
}
