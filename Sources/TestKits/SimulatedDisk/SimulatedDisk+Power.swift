import Synchronization

extension SimulatedDisk {
    /// Cuts the power after this many more changes and syncs. Every later operation fails without effect, so
    /// `afterPowerCut` shows what a cut in the middle of the work leaves.
    package func cutPower(after operations: Int) {
        self.state.withLock { state in
            state.operationsLeft = operations
            state.ending = .powerCut
            if operations == 0 { state.isOff = true }
        }
    }

    /// Kills the process after so many more changes and syncs: from then on nothing reaches the disk any more, and
    /// `image` shows what the next process finds, unsynced changes included.
    package func killProcess(after operations: Int) {
        self.state.withLock { state in
            state.operationsLeft = operations
            state.ending = .kill
            if operations == 0 { state.isOff = true }
        }
    }

    /// Kills the process during a sync, before it has any effect, after this many successful ones.
    package func killProcess(inSyncAfter syncs: Int) {
        self.state.withLock { state in
            state.syncsLeft = syncs
            state.ending = .kill
        }
    }

    /// Whether a power cut or kill is scheduled or has happened.
    package var isEnding: Bool {
        self.state.withLock { $0.operationsLeft != nil || $0.syncsLeft != nil || $0.isOff }
    }

    /// Whether the power cut or kill has happened.
    package var isOff: Bool { self.state.withLock { $0.isOff } }

    /// The kind of interruption, if one is scheduled.
    package var ending: Ending { self.state.withLock { $0.ending } }

    /// Whether a sync has failed, after which the process must exit.
    package var hasFailedSync: Bool { self.state.withLock { $0.hasFailedSync } }

    /// Makes the disk acknowledge syncs without performing them, as some devices do. Used to validate the tests.
    package func ignoreSyncs() { self.state.withLock { $0.ignoresSyncs = true } }

    /// Writes a whole file in chunks outside SQLite, and syncs it and its folder.
    ///
    /// - Returns: false if the disk failed meanwhile; the file's content is then unknown.
    package func store(_ bytes: [UInt8], as path: String) -> Bool {
        self.state.withLock { state in
            state.perform(.create(path))
            var offset = 0
            while offset < bytes.count {
                let end = min(bytes.count, offset + 65_536)
                guard state.begin(.write) == nil, state.hasSpace(for: path, end: end) else { return false }
                state.perform(.write(path, offset: offset, Array(bytes[offset..<end])))
                offset = end
            }
            guard state.begin(.sync) == nil else {
                if !state.isOff { state.perform(.giveUp(path, state.lossOfFailedSyncs)) }
                return false
            }
            if !state.ignoresSyncs { state.perform(.sync(path, withFolder: true)) }
            return true
        }
    }

    /// Removes a file durably.
    package func remove(_ path: String) {
        self.state.withLock { $0.perform(.delete(path, isDurable: true)) }
    }
}
