import Basics
import Gateway
import HTTPAPI
import Node
import Objects
import StateMachine

/// Watching and operating `--object-store`.
enum ObjectStoreRoutes {
    private static let path = "/thalweg/v1/object-store"
    private static let note = "Does one batch; repeat it with `next` as `after` until that is null"

    static let routes: [Route] = [
        Route(
            .GET,
            path,
            "Show where large objects are, and which clusters use the store",
            needs: .cluster(.readSystem),
            gives: ObjectStoreStatus.shape,
            handler: status
        ),
        Route(
            .POST,
            path + "/move",
            "Move the content of large objects to the store, or back to the nodes",
            needs: .cluster(.updateSystem),
            audit: .cluster.action("MOVE"),
            takes: ObjectMoveRequest.shape,
            gives: ObjectBatchResult.shape,
            note: note
        ) { call in
            let body = try call.message(ObjectMoveRequest.self, isRequired: false)
            guard try blobs(of: call).store.bucket != nil else {
                throw Problem(
                    status: 409,
                    title: "INVALID_STATE",
                    detail: "This node has no --object-store. Add it first"
                )
            }
            return try await respond(to: body.batch, call) { try await $0.move(toBucket: !body.toNodes) }
        },
        Route(
            .POST,
            path + "/verification",
            "Read and check the content of the objects in the store",
            needs: .cluster(.updateSystem),
            audit: .cluster.action("VERIFY"),
            takes: ObjectBatchRequest.shape,
            gives: ObjectBatchResult.shape,
            note: note
        ) { call in
            let body = try call.message(ObjectBatchRequest.self, isRequired: false)
            return try await respond(to: body, call) { try await $0.verify() }
        },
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

    private static func respond(
        to body: ObjectBatchRequest,
        _ call: Call,
        _ work: (inout BlobBatch) async throws -> Void
    ) async throws -> Response {
        var batch = BlobBatch(try blobs(of: call), after: body.after)
        let reservations = try call.reserveTransfer(size: nil)
        defer { withExtendedLifetime(reservations) {} }
        try await Problem.ofBlobs { try await work(&batch) }
        return .message(
            ObjectBatchResult(objects: batch.objects, bytes: batch.bytes, failures: batch.failures, next: batch.cursor)
        )
    }

    @Sendable
    private static func status(_ call: Call) async throws -> Response {
        let store = try blobs(of: call).store
        let inStore = try await store.count(isInBucket: true, .linearizable)
        let onNodes = try await store.count(isInBucket: false, .linearizable)
        var status = ObjectStoreStatus(
            location: store.bucket?.location,
            objectsInStore: Int(inStore.totalItems),
            objectsOnNodes: Int(onNodes.totalItems),
            hasMoreObjects: inStore.hasMoreTotalItems || onNodes.hasMoreTotalItems
        )
        do {
            try await store.check()
            status.clusters =
                try await store.bucket?.perform { [own = store.cluster] bucket in
                    try bucket.clusters().map { name in
                        let ledger = try bucket.ledger(of: name)
                        return ObjectStoreUser(
                            id: name,
                            isThis: name == own,
                            sweptAt: DateTime.text(ledger.sweptAt.rawValue),
                            unneededChunks: ledger.count
                        )
                    }
                } ?? []
        } catch let error as BlobFailure {
            status.failure = error.description
        }
        return .message(status)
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
