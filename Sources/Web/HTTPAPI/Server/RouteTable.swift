import Basics

/// Finds the route of a request: a tree over the segments of paths, where a written-out segment wins over a parameter.
struct RouteTable: Sendable {
    enum Match {
        /// The route's position, and the last segment that matched a parameter.
        case found(route: Int, parameter: Substring)
        case wrongMethod(allowed: [String])
        case unknownPath
    }

    private struct Node: Sendable {
        /// The path segment that leads here from the parent.
        var segment: [UInt8] = []
        /// Includes the lengths of their segments, which distinguish most of them faster than a hash.
        var children: [(length: Int, node: Int)] = []
        var parameterChild: Int?
        /// Matches this path and all below it.
        var restChild: Int?
        var routes: [(method: RequestMethod, route: Int)] = []
    }

    let routes: [Route]
    private var nodes: [Node] = [Node()]

    /// - Precondition: no two routes have the same method and path.
    init(_ routes: [Route]) {
        self.routes = routes
        for (position, route) in routes.enumerated() { self.insert(route, at: position) }
    }

    private mutating func insert(_ route: Route, at position: Int) {
        var node = 0
        // The root has one segment, which is empty.
        for segment in route.pattern.split(separator: "/", omittingEmptySubsequences: false).dropFirst() {
            let isParameter = segment.first == "{"
            let known = isParameter ? self.nodes[node].parameterChild : self.child(of: node, at: Array(segment.utf8))
            let child = known ?? self.nodes.count
            if known == nil {
                self.nodes.append(Node(segment: Array(segment.utf8)))
                if isParameter {
                    self.nodes[node].parameterChild = child
                } else {
                    if segment == "*" { self.nodes[node].restChild = child }
                    self.nodes[node].children.append((segment.utf8.count, child))
                }
            }
            node = child
        }
        precondition(
            !self.nodes[node].routes.contains { $0.method == route.method },
            "\(route.method.rawValue) \(route.pattern) is routed twice"
        )
        self.nodes[node].routes.append((route.method, position))
    }

    private func child(of node: Int, at segment: some Collection<UInt8>) -> Int? {
        let length = segment.count
        for child in self.nodes[node].children where child.length == length {
            if self.nodes[child.node].segment.elementsEqual(segment) { return child.node }
        }
        return nil
    }

    /// The node that a path leads to, and the place of its last parameter.
    private func walk(_ path: UnsafeBufferPointer<UInt8>) -> (node: Int, parameter: Range<Int>)? {
        guard path.first == UInt8(ascii: "/") else { return nil }
        var (node, parameter, start) = (0, 0..<0, 1)
        while true {
            let end = path[start...].firstIndex(of: UInt8(ascii: "/")) ?? path.count
            if let child = self.child(of: node, at: path[start..<end]) {
                node = child
            } else if start < end, let child = self.nodes[node].parameterChild {
                (node, parameter) = (child, start..<end)
            } else {
                return nil
            }
            if let child = self.nodes[node].restChild { return (child, end..<path.count) }
            if end == path.count { return (node, parameter) }
            start = end + 1
        }
    }

    /// - Parameter path: without query; begins with a slash.
    func match(_ method: RequestMethod, _ path: Substring) -> Match {
        var text = path
        guard let (node, place) = text.withUTF8(self.walk) else { return .unknownPath }
        let parameter = place.isEmpty ? "" : Substring(path.utf8.dropFirst(place.lowerBound).prefix(place.count))
        let candidates = self.nodes[node].routes
        let wanted = method == .HEAD && !candidates.contains { $0.method == .HEAD } ? .GET : method
        if let candidate = candidates.first(where: { $0.method == wanted }) {
            return .found(route: candidate.route, parameter: parameter)
        }
        if candidates.isEmpty { return .unknownPath }
        let allowed = candidates.flatMap { $0.method == .GET ? ["GET", "HEAD"] : [$0.method.rawValue] }
        return .wrongMethod(allowed: Set(allowed).sorted())
    }
}
