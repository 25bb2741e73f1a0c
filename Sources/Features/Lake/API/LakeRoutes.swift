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
            gives: LakeStatus.shape,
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
            takes: LakeCompactionRequest.shape,
            gives: LakeCompactionResult.shape,
            note: note
        ) { call in
            let vacuums = try call.message(LakeCompactionRequest.self, isRequired: false).vacuum
            return .json(try await call.order(LakeOrder(vacuums ? .compactAndVacuum : .compact)))
        },
        Route(
            .POST,
            path + "/verification",
            "Compare the lake with the history, or repair it",
            needs: .cluster(.updateSystem),
            audit: .cluster.action("VERIFY"),
            takes: LakeVerificationRequest.shape,
            gives: LakeVerificationReport.shape,
            note: note
        ) { call in
            let repairs = try call.message(LakeVerificationRequest.self, isRequired: false).repair
            return .json(try await call.order(LakeOrder(repairs ? .repair : .verify)))
        },
        Route(
            .POST,
            path + "/erasure",
            "Erase process instances from the lake",
            needs: .administrator,
            audit: .cluster.action("ERASE"),
            takes: LakeErasureRequest.shape,
            gives: LakeErasureResult.shape,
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
        let texts = try call.message(LakeErasureRequest.self).keys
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
