/// Keeps a model's diagram readable through edits. Existing shapes stay, and move only to make space.
struct Diagram {
    /// A coordinate on each axis: 0 is x, 1 is y.
    private typealias Point = SIMD2<Double>

    private static let taskSize = Point(100, 80)
    private static let margin = 25.0

    private let root: Markup

    init(_ root: Markup) { self.root = root }

    /// Opens a gap across the longest stretch of a flow, and draws a task in it.
    ///
    /// - Parameter ids: for the new shape and the new edge.
    func insert(_ task: String, into flow: String, continuedBy next: String, ids: (shape: String, edge: String)) {
        guard let edge = drawing(of: flow), let plane = edge.parent, Self.points(of: edge).count > 1,
            let model = plane.children("BPMNShape").first, let bounds = model.children("Bounds").first
        else { return discard() }
        var points = Self.points(of: edge)
        let (stretch, axis) = Self.longestStretch(of: points)
        let (from, to) = (points[stretch], points[stretch + 1])
        var centre: Point = ((from + to) / 2).rounded(.down)
        let width = Self.taskSize[axis] + 2 * Self.margin
        var half = Point.zero
        half[axis] = Self.taskSize[axis] / (from[axis] <= to[axis] ? 2 : -2)
        makeRoom(in: plane, at: centre[axis], width: width, axis: axis)
        points = Self.points(of: edge)
        centre[axis] += width / 2
        let corner: Point = centre - Self.taskSize / 2
        let frame = Markup(bounds.name)
        Self.set(frame, corner, Self.taskSize)
        let waypoint = edge.children("waypoint")[0].name
        let rest = Markup(edge.name, ["id": ids.edge, "bpmnElement": next])
        let (entry, exit): (Point, Point) = (centre - half, centre + half)
        Self.draw(rest, [exit] + Array(points.dropFirst(stretch + 1)), waypoint)
        Self.draw(edge, Array(points.prefix(stretch + 1)) + [entry], waypoint)
        edge.add(sibling: rest)
        plane.children("BPMNShape").last?.add(
            sibling: Markup(model.name, ["id": ids.shape, "bpmnElement": task], [frame])
        )
        // The name of the flow was placed for its former length.
        if let label = edge.children("BPMNLabel").first?.children("Bounds").first {
            let (origin, size) = Self.frame(of: label)
            let (labelEnd, taskEnd): (Point, Point) = (origin + size, corner + Self.taskSize)
            if all(origin .< taskEnd), all(labelEnd .> corner) { label.parent?.remove() }
        }
    }

    /// Continues the edges that led to a removed element along the one that left it.
    func join(_ incoming: [String], with outgoing: String, across element: String) {
        guard let last = drawing(of: outgoing), let bounds = drawing(of: element)?.children("Bounds").first,
            let waypoint = last.children("waypoint").first?.name
        else { return discard() }
        let centre = Self.centre(of: bounds)
        for edge in incoming.compactMap(drawing(of:)) {
            var path: [Point] = []
            for point in Self.points(of: edge) + [centre] + Self.points(of: last) {
                // A point on a straight line is not needed.
                let isStraight = [0, 1].contains { axis in path.suffix(2).allSatisfy { $0[axis] == point[axis] } }
                if path.count > 1, isStraight { path.removeLast() }
                path.append(point)
            }
            Self.draw(edge, path, waypoint)
        }
    }

    /// The console lays out a model without a diagram, but would show only what a partial one has.
    private func discard() {
        for diagram in root.children("BPMNDiagram") { diagram.remove() }
    }

    private func drawing(of id: String) -> Markup? {
        root.children("BPMNDiagram").flatMap(\.children).flatMap(\.children).first { $0["bpmnElement"] == id }
    }

    /// Horizontal stretches come first, because models are read from left to right.
    private static func longestStretch(of points: [Point]) -> (index: Int, axis: Int) {
        var best = (index: 0, axis: 0, score: -1.0)
        for index in points.indices.dropLast() {
            let way = points[index + 1] - points[index]
            let axis = abs(way.x) >= abs(way.y) ? 0 : 1
            let score = abs(way[axis]) * (axis == 0 ? 100 : 1)
            if score > best.score { best = (index, axis, score) }
        }
        return (best.index, best.axis)
    }

    /// Moves all that lies beyond a line, and widens the pools, lanes and sub-processes that it crosses.
    private func makeRoom(in plane: Markup, at line: Double, width: Double, axis: Int) {
        var shift = Point.zero
        shift[axis] = width
        var elements: [String: Markup] = [:]
        for node in root.descendants { if let id = node["id"] { elements[id] = node } }
        // Only for shapes that keep their size.
        var isBeyond: [String: Bool] = [:]
        for shape in plane.children("BPMNShape") where shape["isExpanded"] != "true" {
            guard let id = shape["bpmnElement"], let bounds = shape.children("Bounds").first else { continue }
            let isContainer = ["participant", "lane", "group"].contains(elements[id]?.localName ?? "")
            if !isContainer { isBeyond[id] = Self.centre(of: bounds)[axis] > line }
        }
        /// A boundary event stays with its activity.
        func moves(_ id: String?) -> Bool? {
            guard let id else { return nil }
            return elements[id]?["attachedToRef"].flatMap { isBeyond[$0] } ?? isBeyond[id]
        }
        func moveLabel(of drawing: Markup, if isMoved: Bool?) {
            guard let label = drawing.children("BPMNLabel").first?.children("Bounds").first else { return }
            let (origin, size) = Self.frame(of: label)
            if isMoved ?? (Self.centre(of: label)[axis] > line) { Self.set(label, origin + shift, size) }
        }
        for shape in plane.children("BPMNShape") {
            guard let bounds = shape.children("Bounds").first else { continue }
            let (origin, size) = Self.frame(of: bounds)
            let isMoved = moves(shape["bpmnElement"])
            if isMoved ?? (origin[axis] > line) {
                Self.set(bounds, origin + shift, size)
            } else if isMoved == nil, origin[axis] + size[axis] > line {
                Self.set(bounds, origin, size + shift)
            }
            moveLabel(of: shape, if: isMoved)
        }
        for edge in plane.children("BPMNEdge") {
            let (points, flow) = (Self.points(of: edge), elements[edge["bpmnElement"] ?? ""])
            guard points.count > 1 else { continue }
            var isMoved = points.map { $0[axis] > line }
            // An end stays on its shape, and takes along the bend that is in line with it.
            for (end, bend, reference) in [(0, 1, "sourceRef"), (points.count - 1, points.count - 2, "targetRef")] {
                guard let follows = moves(flow?[reference]) else { continue }
                isMoved[end] = follows
                if points.count > 2, points[bend][axis] == points[end][axis] { isMoved[bend] = follows }
            }
            for (waypoint, isMoved) in zip(edge.children("waypoint"), isMoved) where isMoved {
                Self.set(waypoint, Self.frame(of: waypoint).origin + shift)
            }
            moveLabel(of: edge, if: nil)
        }
    }

    // MARK: Coordinates

    private static func frame(of node: Markup) -> (origin: Point, size: Point) {
        func number(_ name: String) -> Double {
            node[name].flatMap { Double($0) }.flatMap { abs($0) < 1e9 ? $0 : nil } ?? 0
        }
        return (Point(number("x"), number("y")), Point(number("width"), number("height")))
    }

    private static func centre(of node: Markup) -> Point {
        let (origin, size) = frame(of: node)
        return origin + size / 2
    }

    private static func points(of edge: Markup) -> [Point] { edge.children("waypoint").map { frame(of: $0).origin } }

    private static func set(_ node: Markup, _ origin: Point, _ size: Point? = nil) {
        let values: KeyValuePairs<String, Double?> = [
            "x": origin.x, "y": origin.y, "width": size?.x, "height": size?.y,
        ]
        for (name, value) in values { node[name] = value.map { $0 == $0.rounded() ? String(Int($0)) : String($0) } }
    }

    private static func draw(_ edge: Markup, _ points: [Point], _ name: String) {
        for waypoint in edge.children("waypoint") { waypoint.remove() }
        for point in points.reversed() {
            let waypoint = Markup(name)
            set(waypoint, point)
            edge.insert(waypoint, at: 0)
        }
    }
}
