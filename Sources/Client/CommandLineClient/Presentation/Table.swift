import ClusterCertificates

/// A text table whose columns are as wide as their content.
///
/// On a terminal, times are shown as ages. If the terminal is too narrow, the message first moves to its own lines,
/// then optional columns are dropped, and only then is text truncated. Keys are never truncated, even if the line
/// overflows, because operators copy them into the next command.
package struct Table: Equatable, Sendable {
    /// One column: heading and how its cells behave.
    package struct Column: Equatable, Sendable {
        let title: String
        let kind: Kind
        /// The order in which columns are dropped for lack of space, lowest first; nil for never.
        var dropRank: Int?

        /// How cells of a column are laid out.
        enum Kind: Equatable, Sendable {
            /// An identifier; left-aligned and never shortened.
            case key
            /// Ordinary text; left-aligned, shortened with `…` when space is scarce.
            case text
            /// A number; right-aligned and never shortened.
            case number
            /// What `TerminalText.timestamp` returns.
            case time
            /// A sentence, in the last column.
            case message
        }

        package static func key(_ title: String) -> Column { Column(title: title, kind: .key) }
        package static func text(_ title: String) -> Column { Column(title: title, kind: .text) }
        package static func number(_ title: String) -> Column { Column(title: title, kind: .number) }
        package static func time(_ title: String) -> Column { Column(title: title, kind: .time) }
        package static func message(_ title: String) -> Column { Column(title: title, kind: .message) }

        package func dropped(_ rank: Int) -> Column { Column(title: self.title, kind: self.kind, dropRank: rank) }
    }

    /// The columns' widths. Further pages of a list keep the layout of the first.
    struct Layout: Equatable, Sendable {
        /// Nil shows everything as it is.
        let terminalWidth: Int?
        /// By column; nil for one that is not in the row's line.
        var widths: [Int?]
        /// Titles of the columns that have content and are not shown.
        var hidden: [String] = []

        fileprivate var excess: Int {
            let shown = self.widths.compactMap { $0 }
            return shown.reduce(0, +) + Table.gap * max(0, shown.count - 1) - (self.terminalWidth ?? .max / 2)
        }
    }

    /// Text columns are not squeezed below this.
    static let textWidthMinimum = 6
    /// Spaces between two columns.
    static let gap = 2
    static let messageLineLimit = 6

    let columns: [Column]
    package private(set) var rows: [[String]] = []
    /// What ages are counted from, in seconds since 1970.
    private let now: Int64

    package init(_ columns: [Column], now: Int64 = UTCTime.now()) {
        self.columns = columns
        self.now = now
    }

    /// Appends a row; missing cells are empty, surplus ones are dropped, control characters are blanked.
    package mutating func append(_ cells: [String]) {
        self.rows.append(self.columns.indices.map { $0 < cells.count ? TerminalText.sanitized(cells[$0]) : "" })
    }

    /// The layout when the whole table may take `terminalWidth` columns (nil: as wide as needed).
    func layout(fitting terminalWidth: Int?) -> Layout {
        let rows = self.rows.map { self.cells($0, withAges: terminalWidth != nil) }
        let contents = self.columns.indices.map { index in rows.map { TerminalText.width(of: $0[index]) }.max() ?? 0 }
        let widths = zip(self.columns, contents).map { max(TerminalText.width(of: $0.title), $1) }
        var layout = Layout(terminalWidth: terminalWidth, widths: widths)
        let spare = self.columns.indices.compactMap { index -> (rank: Int, index: Int)? in
            if self.columns[index].kind == .message { return (-2, index) }
            return self.columns[index].dropRank.map { (contents[index] == 0 ? -1 : $0, index) }
        }
        for (rank, index) in spare.sorted(by: <) where layout.excess > 0 {
            layout.widths[index] = nil
            if rank >= 0 { layout.hidden.append(self.columns[index].title) }
        }
        self.cutTexts(&layout)
        return layout
    }

    private func cutTexts(_ layout: inout Layout) {
        while layout.excess > 0 {
            let widths = layout.widths.map { $0 ?? 0 }
            let shrinkable = self.columns.indices.filter {
                self.columns[$0].kind == .text && widths[$0] > Self.textWidthMinimum
            }
            guard let widest = shrinkable.max(by: { widths[$0] < widths[$1] }) else { return }
            // Down to the next widest at once, so that a very long text takes few rounds.
            let others = shrinkable.filter { $0 != widest }.map { widths[$0] }
            let floor = max(Self.textWidthMinimum, min(others.max() ?? 0, widths[widest] - 1))
            layout.widths[widest] = max(floor, widths[widest] - layout.excess)
        }
    }

    func heading(_ layout: Layout) -> String { self.line(self.columns.map { $0.title }, layout) }

    /// The lines of all rows.
    func body(_ layout: Layout) -> [String] {
        self.rows.flatMap { row in
            let line = self.line(self.cells(row, withAges: layout.terminalWidth != nil), layout)
            guard let index = self.columns.firstIndex(where: { $0.kind == .message }), layout.widths[index] == nil
            else { return [line] }
            return [line] + TerminalText.indented(row[index], layout.terminalWidth, lineLimit: Self.messageLineLimit)
        }
    }

    /// All lines, heading first; nothing at all when there is no row.
    package func lines(fitting terminalWidth: Int?) -> [String] {
        guard !self.rows.isEmpty else { return [] }
        let layout = self.layout(fitting: terminalWidth)
        return [self.heading(layout)] + self.body(layout)
    }

    private func cells(_ row: [String], withAges: Bool) -> [String] {
        zip(self.columns, row).map { $0.kind == .time && withAges ? TerminalText.age($1, now: self.now) : $1 }
    }

    /// One line of cells, without spaces at its end.
    private func line(_ cells: [String], _ layout: Layout) -> String {
        var text = self.columns.indices.compactMap { index in
            layout.widths[index].map { width in
                let kind = self.columns[index].kind
                let isCut = kind == .text && layout.terminalWidth != nil
                let cell = isCut ? TerminalText.truncated(cells[index], to: width) : cells[index]
                return TerminalText.padded(cell, to: width, isRight: kind == .number)
            }
        }.joined(separator: String(repeating: " ", count: Self.gap))
        while text.last == " " { text.removeLast() }
        return text
    }
}
