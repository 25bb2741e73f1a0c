import StateStore

/// The readers of a group's state and history.
struct GroupReaders: Sendable {
    let pool: ReaderPool
    let history: HistoryRunner

    /// Switches to another generation.
    func switchTo(_ source: SnapshotExchange.Source) {
        let live = source.folder.file(of: source.generation)
        pool.switchTo(live: live, history: source.history)
        if let folder = source.history { history.switchTo(live: live, folder: folder, generation: source.generation) }
    }

    /// Stops archiving, then closes the readers.
    func stop() {
        history.stop()
        pool.close()
    }
}
