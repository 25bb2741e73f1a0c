/// A position in a diagram; y grows downwards.
struct Point {
    var x: Int
    var y: Int

    init(_ x: Int, _ y: Int) {
        self.x = x
        self.y = y
    }

    static func + (left: Point, right: Point) -> Point { Point(left.x + right.x, left.y + right.y) }
}

/// An event, a gateway or an activity, and where it is drawn.
struct Figure {
    enum Outline {
        case event
        case gateway
        case activity

        var size: Point {
            switch self {
            case .event: Point(36, 36)
            case .gateway: Point(50, 50)
            case .activity: Point(120, 80)
            }
        }
    }

    /// Room for the name of an event or a gateway, which stands outside of it.
    static let labelSize = Point(90, 42)

    var tag: String
    var id: String
    var name: String?
    var outline: Outline
    var attributes: [(name: String, value: String)] = []
    var documentation: String?
    var extensions: [XMLElement] = []
    /// Event definitions and loop markers.
    var parts: [XMLElement] = []
    /// Of its upper left corner.
    var origin = Point(0, 0)
    var size: Point
    /// What a sub-process has inside, placed from that corner.
    var content: Block?
    /// Whether a compensation event can name it.
    var isUndoable = false

    init(_ tag: String, _ outline: Outline, id: String, name: String? = nil, parts: [XMLElement] = []) {
        self.tag = tag
        self.id = id
        self.name = name
        self.outline = outline
        self.parts = parts
        self.size = outline.size
    }

    /// The name of an event is below it. That of a gateway is above, since flows leave it downwards.
    var labelOrigin: Point? {
        guard self.name != nil, self.outline != .activity else { return nil }
        let y = self.outline == .event ? self.size.y + 4 : -Self.labelSize.y - 2
        return self.origin + Point((self.size.x - Self.labelSize.x) / 2, y)
    }
}

/// A sequence flow, or the association that leads to a compensation handler.
struct Line {
    var id: String
    var source: String
    var target: String
    var points: [Point]
    /// FEEL, without `=`.
    var condition: String?
    var isAssociation = false
}
