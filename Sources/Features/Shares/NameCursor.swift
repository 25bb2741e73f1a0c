import HTTPAPI
import Objects
import StateMachine

/// Reads the rows of a view that lie in a folder at any depth, page by page in the order of their names.
struct NameCursor {
    private let call: Call
    private let view: View
    private let folder: ObjectName
    /// Where the next page starts; nil after the last one.
    private var start: SearchFilter?

    init(_ call: Call, _ view: View, in folder: ObjectName, includingItself: Bool = false) {
        (self.call, self.view, self.folder) = (call.seeingAll, view, folder)
        self.start = Self.name(includingItself ? .greaterOrEqual : .greater, folder.name)
    }

    var isAtEnd: Bool { start == nil }

    mutating func page(limit: Int) async throws -> [ViewRow] {
        guard let start else { return [] }
        let end = folder.name.isEmpty ? [] : [Self.name(.less, Self.behind(folder.name))]
        var request = SearchRequest(
            view: view,
            filter: .all(view.filters(forCollectionOf: folder) + [start] + end),
            sort: [SearchSort(field: 1, isDescending: false)],
            limit: limit
        )
        request.byteLimit = 4 << 20
        let page = try await call.page(request)
        let hasMore = page.rows.count == limit || page.isCutShort
        self.start = hasMore ? page.rows.last.map { Self.name(.greater, $0.name) } : nil
        return page.rows
    }

    /// Skips everything that a subfolder contains.
    mutating func skip(_ subfolder: String) {
        if start != nil { start = Self.name(.greaterOrEqual, Self.behind(folder.name + subfolder)) }
    }

    /// A row's name without that of the folder.
    func relativeName(of row: ViewRow) -> Substring.UTF8View { row.name.utf8.dropFirst(folder.name.utf8.count) }

    private static func name(_ comparison: ComparisonOperator, _ name: String) -> SearchFilter {
        .compare(field: 1, comparison, values: [.text(name)])
    }

    /// The digit 0 follows the slash in ASCII.
    private static func behind(_ folder: String) -> String {
        String(decoding: folder.utf8.dropLast(), as: UTF8.self) + "0"
    }
}

/// Reads the direct members of a folder in the same order. Of a large subfolder it reads one page at most.
struct MemberCursor {
    struct Member {
        /// That of a subfolder ends with a slash.
        let name: String
        /// Nil for a subfolder that shows only in the names of what it contains.
        let row: ViewRow?
    }

    private static let pageSizes = 1_000...10_000

    private var names: NameCursor
    private var pageSize = Self.pageSizes.lowerBound
    /// What is left of the last page.
    var members: ArraySlice<Member> = []

    init(_ call: Call, _ view: View, in folder: ObjectName) { names = NameCursor(call, view, in: folder) }

    var needsPage: Bool { members.isEmpty && !names.isAtEnd }

    mutating func load() async throws {
        guard needsPage else { return }
        let rows = try await names.page(limit: pageSize)
        var (found, subfolder) = ([Member](), String?.none)
        for row in rows {
            let rest = names.relativeName(of: row)
            if let subfolder, rest.starts(with: subfolder.utf8) { continue }
            let slash = rest.firstIndex(of: UInt8(ascii: "/"))
            let name = String(decoding: slash.map { rest[...$0] } ?? rest, as: UTF8.self)
            subfolder = slash == nil ? nil : name
            found.append(Member(name: name, row: name.utf8.count == rest.count ? row : nil))
        }
        if let subfolder { names.skip(subfolder) }
        pageSize = found.count > rows.count / 2 ? Self.pageSizes.upperBound : Self.pageSizes.lowerBound
        members = found[...]
    }
}
