import JobKit

/// What an XML file has outside of its rows. If it has no rows, this tells a day without orders from a wrong `element`.
struct XMLOutline {
    private struct Level {
        let name: String
        var lastChild: String?
        var hasAttributes: Bool
        /// Whether a child has attributes or children, as a record would.
        var holdsRecords = false
    }

    private let element: String
    private var levels: [Level] = []
    private var names: [String] = []
    private var hasData = false
    /// Whether an element is named like a list of rows, as `orders` is for `order`, and has no records in it.
    private var hasEmptyList = false
    /// An element that is repeated, or that differs from `element` only in its spelling.
    private var likelyRow: String?

    init(element: String) { self.element = element }

    mutating func open(_ name: String, hasAttributes: Bool) {
        if names.count <= 20, !names.contains(name) { names.append(name) }
        if !levels.isEmpty {
            let isRepeated = exchange(&levels[levels.count - 1].lastChild, with: name) == name
            if isRepeated || Layout.joinedForm(of: name) == Layout.joinedForm(of: element) {
                likelyRow = likelyRow ?? name
            }
            hasData = hasData || hasAttributes
        }
        levels.append(Level(name: name, hasAttributes: hasAttributes))
    }

    mutating func addText() { hasData = true }

    mutating func close() {
        guard let level = levels.popLast() else { return }
        if !levels.isEmpty, level.hasAttributes || level.lastChild != nil {
            levels[levels.count - 1].holdsRecords = true
        }
        // Without its last letter, `entry` is in `entries`.
        let (name, row) = (Layout.joinedForm(of: level.name), Layout.joinedForm(of: element))
        let isList = name.count > row.count && name.hasPrefix(row.hasSuffix("y") ? String(row.dropLast()) : row)
        let isPlural = ["s", "list", "en"].contains(where: name.hasSuffix)
        hasEmptyList = hasEmptyList || isList && isPlural && !level.holdsRecords
    }

    /// Call this at the end of a file without rows.
    func checkIsEmpty() throws {
        let isError = ["error", "exception", "fault"].contains(names.first?.lowercased() ?? "")
        guard isError || likelyRow != nil || hasData && !hasEmptyList else { return }
        throw JobFailure.badContent(
            "There is no element \(quoted(element)); the file has \(listed(names)). "
                + "Set 'element' to the name of a row\(likelyRow.map { ", such as \(quoted($0))" } ?? ""). "
                + "If such a file means that there are no rows, set allowEmpty: true"
        )
    }
}
