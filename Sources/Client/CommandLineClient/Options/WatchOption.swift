import CommandParsing
import Synchronization

/// `--watch`, for the commands that show something.
package struct WatchOption: ParsableArguments {
    @Flag(name: .customLong("watch"), help: "Refresh until Ctrl-C. With --json, print only new lines.")
    package var isOn = false

    package init() {}
}

/// What a command would have printed.
final class CapturedOutput: Sendable {
    /// While there is one, `Console` writes lines and notes here.
    @TaskLocal static var current: CapturedOutput?

    let page = Mutex(WatchedPage())
}

/// One refresh of a watched command's output.
struct WatchedPage: Equatable, Sendable {
    var lines: [String] = []
    var notes: [String] = []

    /// What a file or a pipe gets after `earlier`: nothing if nothing has changed.
    func news(since earlier: WatchedPage?, isJSON: Bool) -> WatchedPage {
        guard let earlier else { return self }
        let known = Set(earlier.lines)
        let changed = self.lines == earlier.lines || self.lines.isEmpty ? [] : [""] + self.lines
        return WatchedPage(
            lines: isJSON ? self.lines.filter { !known.contains($0) } : changed,
            notes: self.notes == earlier.notes ? [] : self.notes
        )
    }
}

extension Session {
    /// Runs `show` once, or every second with `--watch`. Only a failure of the first run is fatal, since a node may
    /// come back.
    func watching(_ watch: WatchOption, _ show: () async throws -> Void) async throws {
        guard watch.isOn else { return try await show() }
        var earlier: WatchedPage?
        while true {
            let output = CapturedOutput()
            var page: WatchedPage
            do {
                try await CapturedOutput.$current.withValue(output) { try await show() }
                page = output.page.withLock { $0 }
            } catch let failure as ClientFailure where earlier != nil || failure.message.isEmpty {
                page = output.page.withLock { $0 }
                if !failure.message.isEmpty {
                    page = WatchedPage(
                        lines: earlier?.lines ?? [],
                        notes: [CommonOptions.text(of: failure, isJSON: self.isJSON)]
                    )
                }
            }
            if self.terminal.isOutputTerminal, !self.isJSON {
                try Console.redraw(page.lines, footer: page.notes)
            } else {
                let news = page.news(since: earlier, isJSON: self.isJSON)
                try Console.lines(news.lines)
                for note in news.notes { Console.note(note) }
            }
            earlier = page
            try await Task.sleep(for: .seconds(1))
        }
    }
}

extension CommonOptions {
    /// As ``perform(_:)``, for a command that only shows something.
    package func perform(_ watch: WatchOption, _ show: (Session) async throws -> Void) async throws {
        try await self.perform { session in try await session.watching(watch) { try await show(session) } }
    }
}
