import InstanceRecords
import Records
import StateMachine

/// Lets a search for somebody's open tasks use the index of assignees, which compares bytes, although the filter
/// accepts names in any case or has alternatives.
enum AssigneeLookup {
    /// A condition that all rows which pass the filter meet, and that the index serves.
    ///
    /// - Returns: nil if the filter needs none, or is not limited to open tasks of known assignees.
    static func condition(for filter: SearchFilter, on view: View, aliases: TableAliases) -> SQLText? {
        guard view == .userTask else { return nil }
        let (state, assignee) = (view.position("state"), view.position("assignee"))
        let parts = filter.conjuncts
        guard parts.contains(where: { $0.listedValues(of: state) == [.text("CREATED")] }),
            !parts.contains(where: { $0.listedValues(of: assignee) != nil }),
            let names = filter.possibleNames(in: assignee)
        else { return nil }
        // Extends the names letter by letter in both cases, and follows only the beginnings that the index has.
        return SQLText(
            """
            \(aliases.own).state = 0 AND \(aliases.own).assignee IN (WITH RECURSIVE spelling(start, rest) AS (\
            SELECT '', value FROM json_each(?) UNION \
            SELECT start || iif(isUpper, upper(substr(rest, 1, 1)), lower(substr(rest, 1, 1))), substr(rest, 2) \
            FROM spelling CROSS JOIN (SELECT 0 AS isUpper UNION ALL SELECT 1) WHERE rest <> '' AND start = \
            (SELECT substr(min(assignee), 1, length(start)) FROM user_task WHERE state = 0 AND assignee >= start)) \
            SELECT start FROM spelling WHERE rest = '')
            """,
            [.jsonArray(of: names)]
        )
    }
}

extension SearchFilter {
    /// The values of a plain test for equality on a field.
    fileprivate func listedValues(of field: Int) -> [ViewValue]? {
        switch self {
        case .compare(field, .equal, let values), .compare(field, .in, let values): values
        default: nil
        }
    }

    /// Names of which every passing row has one in a field, in some case; nil if the filter does not say.
    fileprivate func possibleNames(in field: Int) -> [ViewValue]? {
        switch self {
        case .all(let filters): return filters.lazy.compactMap { $0.possibleNames(in: field) }.first
        case .any(let filters):
            let lists = filters.compactMap { $0.possibleNames(in: field) }
            return lists.count == filters.count ? lists.flatMap { $0 } : nil
        case .compare(field, .sameName, let values): return values
        default: return self.listedValues(of: field).flatMap { $0.allSatisfy(\.isText) ? $0 : nil }
        }
    }
}
