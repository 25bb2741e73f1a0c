/// Writes a block as the elements of a process, and as its diagram.
struct ModelWriter {
    private var shapes: [XMLElement] = []
    private var edges: [XMLElement] = []

    /// - Parameters:
    ///   - process: without what it contains.
    ///   - roots: the errors and messages that events refer to.
    static func file(process: XMLElement, id: String, content: Block, roots: [XMLElement]) -> [UInt8] {
        var writer = ModelWriter()
        var process = process
        process.children += writer.elements(of: content.moved(to: Point(60, 40)), at: Point(0, 0))
        let plane = XMLElement("bpmndi:BPMNPlane", ["id": "_plane", "bpmnElement": id], writer.shapes + writer.edges)
        let definitions = XMLElement(
            "definitions",
            [
                "xmlns": "http://www.omg.org/spec/BPMN/20100524/MODEL",
                "xmlns:bpmndi": "http://www.omg.org/spec/BPMN/20100524/DI",
                "xmlns:dc": "http://www.omg.org/spec/DD/20100524/DC",
                "xmlns:di": "http://www.omg.org/spec/DD/20100524/DI",
                "xmlns:xsi": "http://www.w3.org/2001/XMLSchema-instance",
                "xmlns:zeebe": "http://camunda.org/schema/zeebe/1.0",
                "xmlns:thalweg": "urn:thalweg:bpmn:1",
                "id": "_definitions", "targetNamespace": "urn:thalweg:bundles",
            ],
            [process] + roots + [XMLElement("bpmndi:BPMNDiagram", ["id": "_diagram"], [plane])]
        )
        var output = Array("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n".utf8)
        definitions.write(to: &output)
        return output
    }

    private mutating func elements(of block: Block, at offset: Point) -> [XMLElement] {
        var elements: [XMLElement] = []
        for figure in block.figures { elements.append(self.element(figure, at: offset)) }
        // BPMN's schema wants associations last.
        for line in block.lines.filter({ !$0.isAssociation }) + block.lines.filter(\.isAssociation) {
            elements.append(self.element(line, at: offset))
        }
        return elements
    }

    private mutating func element(_ figure: Figure, at offset: Point) -> XMLElement {
        var bounds = [Self.bounds(figure.origin + offset, figure.size)]
        if let label = figure.labelOrigin {
            bounds.append(XMLElement("bpmndi:BPMNLabel", [:], [Self.bounds(label + offset, Figure.labelSize)]))
        }
        let attributes: KeyValuePairs<String, String?> = [
            "id": figure.id + ".di", "bpmnElement": figure.id, "isExpanded": figure.content == nil ? nil : "true",
            "isMarkerVisible": figure.tag == "exclusiveGateway" ? "true" : nil,
        ]
        self.shapes.append(XMLElement("bpmndi:BPMNShape", attributes, bounds))
        var element = XMLElement(figure.tag, ["id": figure.id, "name": figure.name])
        element.attributes += figure.attributes
        if let text = figure.documentation { element.children = [XMLElement("documentation", text: text)] }
        if !figure.extensions.isEmpty { element.children += [XMLElement("extensionElements", [:], figure.extensions)] }
        element.children += figure.parts
        if let content = figure.content { element.children += self.elements(of: content, at: figure.origin + offset) }
        return element
    }

    private mutating func element(_ line: Line, at offset: Point) -> XMLElement {
        let points = line.points.map {
            XMLElement("di:waypoint", ["x": "\($0.x + offset.x)", "y": "\($0.y + offset.y)"])
        }
        self.edges.append(XMLElement("bpmndi:BPMNEdge", ["id": line.id + ".di", "bpmnElement": line.id], points))
        return XMLElement(
            line.isAssociation ? "association" : "sequenceFlow",
            [
                "id": line.id, "sourceRef": line.source, "targetRef": line.target,
                "associationDirection": line.isAssociation ? "One" : nil,
            ],
            line.condition.map { [.formal("conditionExpression", "=" + $0)] } ?? []
        )
    }

    private static func bounds(_ origin: Point, _ size: Point) -> XMLElement {
        XMLElement("dc:Bounds", ["x": "\(origin.x)", "y": "\(origin.y)", "width": "\(size.x)", "height": "\(size.y)"])
    }
}

extension XMLElement {
    /// An element of BPMN whose text is an expression or a value.
    static func formal(_ name: String, _ text: String) -> XMLElement {
        XMLElement(name, ["xsi:type": "tFormalExpression"], text: text)
    }
}
