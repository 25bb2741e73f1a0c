import SQLite
import StateMachine

/// Filters on rows that the history does not have, such as the items of batch operations.
extension StateReader {
    /// The same search with a filter that every database can answer: such rows become the keys of the instances that
    /// they name.
    func answerableEverywhere(_ request: SearchRequest) throws -> SearchRequest {
        var request = request
        request.filter = try self.answerable(request.filter, on: request.view)
        return request
    }

    private func answerable(_ filter: SearchFilter, on view: View) throws -> SearchFilter {
        switch filter {
        case .all(let filters): return .all(try filters.map { try self.answerable($0, on: view) })
        case .any(let filters): return .any(try filters.map { try self.answerable($0, on: view) })
        case .related(let other, let inner) where other.hasInstances:
            return .related(other, try self.answerable(inner, on: other))
        case .related(let other, let inner):
            let sql = try SearchQuery(SearchRequest(view: other, filter: inner)).instances
            let keys = try self.live.query(sql.text, sql.values) { Set(try $0.integers()) }
            guard keys.count <= SearchCondition.valueLimit else {
                throw SearchError.invalid(
                    "The filter names \(keys.count) instances by rows of \(other.name), and the limit is "
                        + "\(SearchCondition.valueLimit). Narrow it"
                )
            }
            let field = view.position("processInstanceKey")
            return .compare(field: field, .in, values: keys.sorted().map { .integer($0) })
        case .compare, .element, .noElement, .elementLike, .local, .inside, .tag: return filter
        }
    }
}
