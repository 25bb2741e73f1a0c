import AlarmsFeature
import Basics
import ClusterTransport
import Gateway
package import Node
import Synchronization

extension ObjectsFeature {
    package var backupContent: (any BackupContent)? { ChunkContent() }

    package func nodeService(on node: NodeContext) throws -> (any NodeService)? {
        let store = ChunkStore(node.folder, logger: node.logger)
        node.vitals.watchDamage { store.trouble }
        let (exchange, options) = (
            ChunkExchange(base: node, store: store), node.configuration.options[ObjectOptions.self]
        )
        let grace = try options?.grace() ?? ObjectOptions.defaultGrace
        let remote = ObjectStore(
            exchange,
            bucket: try options?.bucket(),
            keep: try options?.keep() ?? ObjectOptions.defaultKeep
        )
        return NodeBlobs(exchange: exchange, grace: grace, store: remote, sweeper: BucketSweeper(remote))
    }
}

extension NodeBlobs: NodeService {
    func register(in services: inout Services) {
        services[(any BlobGateway).self] = self
        services[ChunkExchange.self] = exchange
        if let health = services[(any HealthGateway).self] { sweeper.health.withLock { $0 = health } }
    }

    func run() async {
        let keeper = ChunkReconciler(exchange: exchange)
        let health = sweeper.health.withLock { $0 }
        await withDiscardingTaskGroup { tasks in
            tasks.addTask { await keeper.run() }
            tasks.addTask { await keeper.scan() }
            tasks.addTask { await exchange.store.lag.watch(node: exchange.base.node, store: exchange.store, health) }
            tasks.addTask { await sweeper.watch() }
            tasks.addTask { await sweeper.watchForTakeover() }
            tasks.addTask { await sweeper.run() }
        }
    }

    var peerHandlers: [PeerHandler] { [exchange.peerHandler, sweeper.peerHandler] }

    func serve(_ request: BulkRequest) -> BulkAnswer? {
        request.snapshot == ChunkExchange.bulkName ? exchange.serve(request) : nil
    }

    var metricsText: String { exchange.store.metricsText }

    var lagReason: String? { exchange.store.lag.reason(node: exchange.base.node) }

    func awaitCopies(until deadline: ContinuousClock.Instant) async -> String? {
        await exchange.awaitQuorum(until: deadline)
    }

    func obstacle(toRemoving node: NodeID, timeout: Duration) async -> String? {
        await exchange.obstacle(toRemoving: node, timeout: timeout)
    }
}
