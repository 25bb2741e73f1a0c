import JSON

extension TypeSchema {
    /// The parts of a value that a subschema marks with `sensitive` or the format `password`, as paths of names. A path
    /// passes through lists, and `*` is any name. Where the type recurs, all that lies below counts.
    package var sensitivePaths: [[String]] {
        let marked = self.nodes.indices.filter { self.nodes[$0].isSensitive }
        guard !marked.isEmpty else { return [] }
        let children = self.nodes.map { $0.keywords.flatMap(self.subschemas) }
        var parents = [[Int]](repeating: [], count: self.nodes.count)
        for node in children.indices { for child in children[node] { parents[child.node].append(node) } }
        var (leading, open) = (Set<Int>(), marked)
        while let node = open.popLast() { if leading.insert(node).inserted { open += parents[node] } }
        var (paths, budget) = ([[String]](), 5_000)
        var walks: [(node: Int, path: [String], above: [Int])] = [(0, [], [])]
        while let (node, path, above) = walks.popLast() {
            guard leading.contains(node) else { continue }
            budget -= 1
            if self.nodes[node].isSensitive || above.contains(node) || budget < 0 {
                paths.append(path)
            } else {
                walks += children[node].map { ($0.node, path + $0.names, above + [node]) }
            }
        }
        return paths
    }

    /// Those that may describe the value or a part of it, each with the way to that part.
    private func subschemas(of keyword: Keyword) -> [(names: [String], node: Int)] {
        var same: [Int?] = []
        switch keyword {
        case .members(let members):
            let others = members.patterns.map(\.node) + [members.additional].compactMap { $0 }
            let named = members.named.keys.compactMap { name in members.node(named: name).map { ([name], $0) } }
            return named + others.map { (["*"], $0) }
        case .unevaluated(let kinds, let node): return [(kinds == .array ? [] : ["*"], node)]
        case .items(let prefix, let rest): same = prefix + [rest]
        case .allOf(let nodes), .anyOf(let nodes), .oneOf(let nodes): same = nodes
        case .dependentSchema(_, let node), .contains(let node, _): same = [node]
        case .condition(_, let then, let otherwise): same = [then, otherwise]
        case .reference(let link): same = [self.links[link].target]
        default: break
        }
        return same.compactMap { $0.map { ([], $0) } }
    }
}

extension SchemaNode {
    fileprivate var isSensitive: Bool {
        guard let object = self.source.objectValue else { return false }
        return object["format"] == .string("password") || object["sensitive"] ?? .bool(false) != .bool(false)
    }
}
