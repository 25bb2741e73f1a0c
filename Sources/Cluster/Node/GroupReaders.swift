import StateStore

/// Those who read a group's state and history.
struct GroupReaders: Sendable {
    let pool: ReaderPool
    let history: HistoryRunner

    /// Another generation is in use from now on.
    func switchTo(_ source: SnapshotExchange.Source) {
        let live = source.folder.file(of: source.generation)
        pool.switchTo(live: live, history: source.history)
        if let folder = source.history { history.switchTo(live: live, folder: folder, generation: source.generation) }
    }

    /// Ends the moving to the history, then the reading.
    func stop() {
        history.stop()
        pool.close()
    }
}
