/// A piece of a process with its layout. It is entered at (0, 0) and left further right on the same axis, so blocks
/// are put together without looking inside, and no two lines cross.
struct Block {
    var figures: [Figure] = []
    var lines: [Line] = []
    var width = 0
    /// How far it reaches from the axis.
    var above = 0
    var below = 0
    /// The figure at which it is entered; nil if it is empty.
    var entry: String?
    /// The figure by which it is left, and its right edge; nil if nothing comes out.
    var exit: (id: String, x: Int)?

    private static let gap = 50
    private static let rowGap = 30

    init() {}

    /// - Parameter axis: how far below its top the flows meet the figure; in the middle unless given.
    init(_ figure: Figure, axis: Int? = nil) {
        var figure = figure
        figure.origin = Point(0, -(axis ?? figure.size.y / 2))
        self.figures = [figure]
        self.width = figure.size.x
        self.above = -min(figure.origin.y, figure.labelOrigin?.y ?? 0)
        self.below = max(figure.origin.y + figure.size.y, figure.labelOrigin.map { $0.y + Figure.labelSize.y } ?? 0)
        self.entry = figure.id
        self.exit = figure.tag == "endEvent" ? nil : (figure.id, figure.size.x)
    }

    /// Whether whatever enters it ends inside.
    var isDeadEnd: Bool { self.entry != nil && self.exit == nil }
    var isOneActivity: Bool { self.figures.count == 1 && self.figures[0].outline == .activity }

    /// The id of the flow by which a figure is left on the axis.
    static func next(after id: String) -> String { id + ".next" }

    /// Appends another block, unless this one is a dead end.
    mutating func append(_ next: Block) {
        guard let target = next.entry, !self.isDeadEnd else { return }
        guard let exit = self.exit else {
            self = next
            return
        }
        let x = self.width + Self.gap
        self.place(next, at: Point(x, 0))
        self.lines.append(
            Line(
                id: Self.next(after: exit.id),
                source: exit.id,
                target: target,
                points: [Point(exit.x, 0), Point(x, 0)]
            )
        )
        self.exit = next.exit.map { ($0.id, $0.x + x) }
    }

    func followed(by next: Block) -> Block {
        var block = self
        block.append(next)
        return block
    }

    /// Adds another block's figures and lines, without connecting them.
    private mutating func place(_ other: Block, at offset: Point) {
        for var figure in other.figures {
            figure.origin = figure.origin + offset
            self.figures.append(figure)
        }
        for var line in other.lines {
            line.points = line.points.map { $0 + offset }
            self.lines.append(line)
        }
        self.width = max(self.width, offset.x + other.width)
        self.above = max(self.above, other.above - offset.y)
        self.below = max(self.below, offset.y + other.below)
    }

    /// The axis for a block that is to go below all that is there.
    private func row(for block: Block) -> Int { self.below + Self.rowGap + block.above }

    // MARK: Branches

    /// One branch between two gateways.
    struct Arm {
        var block: Block
        var condition: String?
    }

    /// The id of the flow into an arm, counted from 1.
    static func way(_ number: Int, from id: String) -> String { "\(id).way\(number)" }

    /// Arms between two gateways: the first on the axis, the others below. Only the last one may be empty.
    init(split: Figure, arms: [Arm], merge: Figure) {
        self.init(split)
        self.exit = nil
        let half = split.size.x / 2
        let left = split.size.x + Self.gap
        let right = left + (arms.map(\.block.width).max() ?? 0) + Self.gap
        var isMerged = false
        for (number, arm) in arms.enumerated() {
            let y = number == 0 ? 0 : self.row(for: arm.block)
            let way = y == 0 ? [Point(split.size.x, 0)] : [Point(half, half), Point(half, y)]
            let back = y == 0 ? [Point(right, 0)] : [Point(right + half, y), Point(right + half, half)]
            self.place(arm.block, at: Point(left, y))
            self.lines.append(
                Line(
                    id: Self.way(number + 1, from: split.id),
                    source: split.id,
                    target: arm.block.entry ?? merge.id,
                    points: way + (arm.block.entry == nil ? back : [Point(left, y)]),
                    condition: arm.condition
                )
            )
            isMerged = isMerged || !arm.block.isDeadEnd
            guard let exit = arm.block.exit else { continue }
            let points = [Point(left + exit.x, y)] + back
            self.lines.append(Line(id: Self.next(after: exit.id), source: exit.id, target: merge.id, points: points))
        }
        guard isMerged else { return }
        self.place(Block(merge), at: Point(right, 0))
        self.exit = (merge.id, right + merge.size.x)
    }

    /// A gateway that is passed, unless a condition leads to a dead end below it.
    init(guard gateway: Figure, if condition: String, then deadEnd: Block) {
        var gateway = gateway
        gateway.attributes.append(("default", Self.next(after: gateway.id)))
        self.init(gateway)
        let half = gateway.size.x / 2
        self.hang(deadEnd, from: gateway.id, at: Point(half, half))
        self.lines[self.lines.count - 1].condition = condition
    }

    // MARK: Boundary events

    /// Puts an event on the lower edge of the activity that the block begins with; each further one more to the left.
    ///
    /// - Returns: the event's lowest point.
    private mutating func attach(_ event: Figure) -> Point {
        let host = self.figures[0]
        let others = self.figures.count { $0.tag == "boundaryEvent" }
        var event = event
        event.attributes.append(("attachedToRef", host.id))
        event.origin = host.origin + host.size + Point(-event.size.x - 10 - 54 * others, -event.size.y / 2)
        self.figures.append(event)
        self.below = max(self.below, event.origin.y + event.size.y)
        return event.origin + Point(event.size.x / 2, event.size.y)
    }

    /// Adds a boundary event that leads to a dead end, or to an activity that undoes its host.
    mutating func attach(_ event: Figure, leadingTo target: Block, isAssociation: Bool = false) {
        self.hang(target, from: event.id, at: self.attach(event))
        self.lines[self.lines.count - 1].isAssociation = isAssociation
    }

    /// Adds a boundary event whose flow joins the main path at a gateway after the activity.
    mutating func attach(_ event: Figure, joiningAt merge: Figure) {
        let start = self.attach(event)
        self.below += 20
        self.append(Block(merge))
        let (x, y) = (self.width - merge.size.x / 2, self.below)
        let points = [start, Point(start.x, y), Point(x, y), Point(x, merge.size.y / 2)]
        self.lines.append(Line(id: Self.next(after: event.id), source: event.id, target: merge.id, points: points))
    }

    private mutating func hang(_ target: Block, from source: String, at start: Point) {
        let corner = Point(start.x, self.row(for: target) - 10)
        let end = corner + Point(Self.gap, 0)
        self.place(target, at: end)
        let points = [start, corner, end]
        self.lines.append(
            Line(id: Self.way(1, from: source), source: source, target: target.entry ?? "", points: points)
        )
    }

    // MARK: Scopes

    /// Puts blocks below it that no flow leads to.
    func stacked(over others: [Block]) -> Block {
        var block = self
        for other in others { block.place(other, at: Point(0, block.row(for: other))) }
        return block
    }

    /// The same with its upper left corner at a point.
    func moved(to corner: Point) -> Block {
        var block = Block()
        block.place(self, at: corner + Point(0, self.above))
        return block
    }

    /// A sub-process around it. Flows meet the frame at the height of those inside.
    func framed(by frame: Figure) -> Block {
        let margin = Point(35, 35)
        var frame = frame
        frame.content = self.moved(to: margin)
        frame.size = Point(self.width + 2 * margin.x, self.above + self.below + 2 * margin.y)
        return Block(frame, axis: margin.y + self.above)
    }
}
