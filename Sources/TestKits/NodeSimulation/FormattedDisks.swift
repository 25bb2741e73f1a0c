import Basics
import ProcessEngine
import RaftCore
import RaftLog
import ReplicaCore
import SimulatedDisk
import Simulation
import StateStore
import Synchronization
import TestCatalogue

/// Disks as `cluster init` and `cluster join` leave them, cached per process.
enum FormattedDisks {
    private struct Kind: Hashable {
        var node: NodeID
        var founders: [NodeID]
        var groups: [GroupID]
    }

    private static let made = Mutex<[Kind: DiskImage]>([:])

    static func openLog(_ node: NodeID, on disk: SimulatedDisk, options: NodeSimulationOptions) throws -> any DurableLog
    {
        try SegmentRaftLog(
            folder: SimulatedFolder("log", on: disk),
            identity: LogIdentity(node: node, directory: node.rawValue),
            options: RaftLogOptions(
                cacheBytes: options.logCacheBytes,
                preallocates: false,
                segmentBytes: options.logSegmentBytes,
                marksSyncs: false,
                settling: options.logSettling
            )
        )
    }

    static func image(of node: NodeID, founders: [NodeID], groups: [GroupID]) -> DiskImage {
        let kind = Kind(node: node, founders: founders, groups: groups)
        if let image = Self.made.withLock({ $0[kind] }) { return image }
        guard let image = try? Self.format(kind) else {
            preconditionFailure("an empty disk without faults can be formatted")
        }
        Self.made.withLock { $0[kind] = image }
        return image
    }

    private static func format(_ kind: Kind) throws -> DiskImage {
        let disk = SimulatedDisk(seed: kind.node.rawValue)
        let log = try Self.openLog(kind.node, on: disk, options: NodeSimulationOptions(seed: 0))
        let members = Membership(
            configuration: ClusterConfiguration(voters: kind.founders),
            addresses: kind.founders.map { .init(node: $0, text: "node-\($0):1") }
        )
        for number in kind.groups {
            let isFounder = kind.founders.contains(kind.node)
            try log.createGroup(
                number,
                incarnation: IncarnationID(1),
                snapshot: isFounder ? Founding.snapshot(members) : SnapshotMetadata()
            )
            let options = StateOptions(cacheBytes: 512 << 10, vfs: disk.name)
            let state = try SQLiteState(folder: SimulatedHost.folder(number, 0), schema: .simulated, options: options)
            guard isFounder else { continue }
            try Founding.prepare(state, members: members) { state in
                try state.foundInstanceGroups(kind.groups.count - 1, in: number)
            }
        }
        log.close()
        return disk.afterPowerCut(.losesNothing)
    }
}
