/// A nullable reference to a row that may be written later: to the same table, or backwards in a cycle of tables.
struct LateReference {
    /// The places in `Endpoint.columns` that stay empty until then.
    let nullable: [Int]
    /// For a foreign key: its places among the key and the other columns, and the columns that it refers to.
    var foreign: (places: [Int], parent: Endpoint)?
}

/// Puts parents before their children, and otherwise keeps the definition's order.
/// A cycle is broken where it costs least.
struct TableOrder {
    private enum Need: CaseIterable {
        case required, nullable
        /// A side that is not written has the foreign key, or its columns are not copied.
        case hint
    }

    private struct Edge {
        let child, parent: Int
        let side: Side
        let need: Need
        var late: LateReference?
    }

    private let given: [TablePair]
    private var edges: [Edge] = []

    init(_ tables: [TablePair], writing written: [Side]) {
        given = tables
        for child in tables.indices {
            for side in Side.allCases { edges += self.edges(of: child, on: side, isWritten: written.contains(side)) }
        }
    }

    var tables: [TablePair] {
        var parents = given.map { _ in Set<Int>() }
        func ancestors(of table: Int) -> Set<Int> {
            var (found, rest) = (Set([table]), [table])
            while let next = rest.popLast() { rest += parents[next].filter { found.insert($0).inserted } }
            return found
        }
        for need in Need.allCases {
            for edge in edges where edge.need == need && !ancestors(of: edge.parent).contains(edge.child) {
                parents[edge.child].insert(edge.parent)
            }
        }
        var order: [Int] = []
        while let next = given.indices.first(where: { !order.contains($0) && parents[$0].allSatisfy(order.contains) }) {
            order.append(next)
        }
        return order.enumerated().map { place, index in
            var table = given[index]
            for edge in edges where edge.child == index && order[place...].contains(edge.parent) {
                if let late = edge.late { table.late[edge.side].append(late) }
            }
            return table
        }
    }

    private func edges(of child: Int, on side: Side, isWritten: Bool) -> [Edge] {
        let end = given[child].ends[side]
        func edge(to parent: Int, places: [Int]?, foreign: Endpoint?) -> Edge {
            guard isWritten, let places else { return Edge(child: child, parent: parent, side: side, need: .hint) }
            let nullable = places.map { $0 - end.key.count }.filter {
                $0 >= 0 && end.columns[$0].description.isNullable
            }
            let late = nullable.isEmpty ? nil : LateReference(nullable: nullable, foreign: foreign.map { (places, $0) })
            return Edge(child: child, parent: parent, side: side, need: late == nil ? .required : .nullable, late: late)
        }
        let translated = given[child].references.compactMap { reference in
            given.firstIndex { $0.id == reference.parentID }.map {
                edge(to: $0, places: [end.key.count + reference.place], foreign: nil)
            }
        }
        let names = end.key.names + end.columns.names
        let declared = end.table.foreignKeys.compactMap { foreign -> Edge? in
            guard let parent = given.firstIndex(where: { $0.ends[side].table.name.isParent(in: foreign) }) else {
                return nil
            }
            let table = given[parent].ends[side].table
            let places = foreign.columns.compactMap { end.table.column($0) }.compactMap {
                names.firstIndex(of: $0.name)
            }
            let key = foreign.parentColumns.compactMap(table.column).map { Column($0, end.dialect) }
            let isCopied = places.count == foreign.columns.count && key.count == places.count
            let lookup = Endpoint(table: table, dialect: end.dialect, key: key, columns: [])
            return edge(to: parent, places: isCopied ? places : nil, foreign: lookup)
        }
        let followed = given.indices.filter { parent in
            given[child].parents.contains { $0.table.id == given[parent].id }
        }
        return translated + declared + followed.map { edge(to: $0, places: nil, foreign: nil) }
    }
}
