import FileStores
package import StateMachine

/// Erases instances from the lake for other features. Only a node with a lake registers one.
package struct LakeEraser: Sendable {
    let service: LakeService

    package func erase(_ instances: [Key]) async throws {
        for start in stride(from: 0, to: instances.count, by: LakeOrder.keyLimit) {
            let keys = instances[start...].prefix(LakeOrder.keyLimit).map(\.rawValue)
            if case .failed(let reason) = await service.perform(LakeOrder(.erase, keys: keys)) {
                throw StoreFailure(reason)
            }
        }
    }
}
