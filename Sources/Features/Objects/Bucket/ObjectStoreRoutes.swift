import Basics
import Gateway
import HTTPAPI
import JSON
import Node
import Objects
import StateMachine

/// Watching and operating `--object-store`.
enum ObjectStoreRoutes {
    private static let path = "/thalweg/v1/object-store"
    private static let batch: Shape = ["objects bytes": .integer, "failures": [.text], "next": .key.orNull]
    private static let note = "Does one batch; repeat it with `next` as `after` until that is null"

    static let routes: [Route] = [
        Route(
            .GET,
            path,
            "Show where large objects are, and which clusters use the store",
            needs: .cluster(.readSystem),
            gives: [
                "location failure": .text.orNull, "objectsInStore objectsOnNodes": .integer, "hasMoreObjects": .boolean,
                "clusters": [["id": .text, "isThis": .boolean, "sweptAt": .date, "unneededChunks": .integer]],
            ],
            handler: status
        ),
        Route(
            .POST,
            path + "/move",
            "Move the content of large objects to the store, or back to the nodes",
            needs: .cluster(.updateSystem),
            audit: .cluster.action("MOVE"),
            takes: ["toNodes?": .boolean, "after?": .key],
            gives: batch,
            note: note
        ) { call in
            let toNodes = try call.object(isRequired: false).bool("toNodes") ?? false
            guard try blobs(of: call).store.bucket != nil else {
                throw Problem(
                    status: 409,
                    title: "INVALID_STATE",
                    detail: "This node has no --object-store. Add it first"
                )
            }
            return try await respond(to: call) { try await $0.move(toBucket: !toNodes) }
        },
        Route(
            .POST,
            path + "/verification",
            "Read and check the content of the objects in the store",
            needs: .cluster(.updateSystem),
            audit: .cluster.action("VERIFY"),
            takes: ["after?": .key],
            gives: batch,
            note: note
        ) { call in try await respond(to: call) { try await $0.verify() } },
        Route(
            .DELETE,
            path + "/clusters/{id}",
            "Stop keeping objects for a cluster that is gone",
            needs: .administrator,
            audit: .cluster.action("FORGET"),
            handler: forget
        ),
    ]

    private static func blobs(of call: Call) throws -> NodeBlobs {
        guard let blobs = try call.blobs as? NodeBlobs else { throw Problem.unsupported("An object store") }
        return blobs
    }

    private static func respond(to call: Call, _ work: (inout BlobBatch) async throws -> Void) async throws -> Response
    {
        var batch = BlobBatch(try blobs(of: call), after: try call.object(isRequired: false).key("after"))
        let reservations = try call.reserveTransfer(size: nil)
        defer { withExtendedLifetime(reservations) {} }
        try await Problem.ofBlobs { try await work(&batch) }
        return .json(
            JSONValue(members: [
                "objects": .int(Int64(batch.objects)), "bytes": .int(Int64(batch.bytes)),
                "failures": .array(batch.failures.map { .string($0) }),
                "next": batch.cursor.map { .string("\($0)") } ?? .null,
            ])
        )
    }

    @Sendable
    private static func status(_ call: Call) async throws -> Response {
        let store = try blobs(of: call).store
        let inStore = try await store.count(isInBucket: true, .linearizable)
        let onNodes = try await store.count(isInBucket: false, .linearizable)
        var (clusters, failure) = ([JSONValue](), JSONValue.null)
        do {
            try await store.check()
            clusters =
                try await store.bucket?.perform { [own = store.cluster] bucket in
                    try bucket.clusters().map { name in
                        let ledger = try bucket.ledger(of: name)
                        return JSONValue(members: [
                            "id": .string(name), "isThis": .bool(name == own),
                            "sweptAt": .string(DateTime.text(ledger.sweptAt.rawValue)),
                            "unneededChunks": .int(Int64(ledger.count)),
                        ])
                    }
                } ?? []
        } catch let error as BlobFailure {
            failure = .string(error.description)
        }
        return .json(
            JSONValue(members: [
                "location": store.bucket.map { .string($0.location) } ?? .null, "failure": failure,
                "objectsInStore": .int(Int64(inStore.totalItems)), "objectsOnNodes": .int(Int64(onNodes.totalItems)),
                "hasMoreObjects": .bool(inStore.hasMoreTotalItems || onNodes.hasMoreTotalItems),
                "clusters": .array(clusters),
            ])
        )
    }

    @Sendable
    private static func forget(_ call: Call) async throws -> Response {
        let (store, name) = (try blobs(of: call).store, String(call.parameter))
        guard name != store.cluster else { throw Problem.invalid("'\(name)' is this cluster. Name one that is gone") }
        try await Problem.ofBlobs {
            try await store.checkWritable()
            guard let bucket = store.bucket, try await bucket.perform({ try $0.clusters() }).contains(name) else {
                throw Problem.notFound("This node's object store knows no such cluster")
            }
            // A running cluster sweeps at least once in this time, and would lose its objects.
            let quiet = min(store.keep, .seconds(3 * 3_600)).milliseconds
            let end = try await bucket.perform { try $0.ledger(of: name) }.sweptAt + quiet
            guard end < store.base.clock.agreedDate else {
                let detail =
                    "Cluster \(name) may still be running. Stop it, and try after \(DateTime.text(end.rawValue))"
                throw Problem(status: 409, title: "INVALID_STATE", detail: detail)
            }
            try await bucket.perform { try $0.forget(name) }
        }
        return Response(status: 204)
    }
}
