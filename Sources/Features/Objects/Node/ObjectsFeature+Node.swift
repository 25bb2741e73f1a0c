import ClusterTransport
import Gateway
import Identifiers
package import Node

extension ObjectsFeature {
    package var backupContent: (any BackupContent)? { ChunkContent() }

    package func nodeService(on node: NodeContext) throws -> (any NodeService)? {
        let store = ChunkStore(node.folder, logger: node.logger)
        node.vitals.watchDamage { store.trouble }
        let grace = try node.configuration.options[ObjectOptions.self]?.grace() ?? ObjectOptions.defaultGrace
        return NodeBlobs(exchange: ChunkExchange(base: node, store: store), grace: grace)
    }
}

extension NodeBlobs: NodeService {
    func register(in services: inout Services) {
        services[(any BlobGateway).self] = self
        services[ChunkExchange.self] = exchange
    }

    func run() async {
        let keeper = ChunkReconciler(exchange: exchange)
        await withDiscardingTaskGroup { tasks in
            tasks.addTask { await keeper.run() }
            tasks.addTask { await keeper.scan() }
        }
    }

    var peerHandlers: [PeerHandler] {
        [PeerHandler(ChunkRequest.self) { request, incoming in Task { await exchange.answer(request, to: incoming) } }]
    }

    func serve(_ request: BulkRequest) -> BulkAnswer? {
        request.snapshot == ChunkExchange.bulkName ? exchange.serve(request) : nil
    }

    var metricsText: String { exchange.store.metricsText }

    func obstacle(toRemoving node: NodeID, timeout: Duration) async -> String? {
        await exchange.obstacle(toRemoving: node, timeout: timeout)
    }
}
