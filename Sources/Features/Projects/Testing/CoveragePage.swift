import BPMNParsing
import Basics
import CommandLineClient
import JSON
import XMLReading

/// Coverage as one HTML file without scripts: each process as its diagram, each decision as its table.
package enum CoveragePage {
    private static let style = """
        body { font: 15px system-ui, sans-serif; margin: 2em; color: #222; background: #fff }
        table { border-collapse: collapse } td, th { border: 1px solid #bbb; padding: .3em .7em; text-align: left }
        tr.covered { background: #dff3e3 } tr.missed { background: #fde3e1 } svg { max-width: 100%; height: auto }
        svg .covered { stroke: #1a7f37; fill: #1a7f3718 }
        svg .missed { stroke: #c62828; fill: none; stroke-dasharray: 6 4 }
        svg * { stroke-width: 2 } svg polyline.covered { fill: none } svg polyline { marker-end: url(#arrow) }
        foreignObject div { font-size: 12px; height: 100%; display: grid; place-content: center; text-align: center }
        foreignObject div.above { place-content: start center }
        """

    package static func html(_ subjects: [Coverage.Subject]) throws -> String {
        let rows = subjects.enumerated().map { place, subject in
            "<tr><td><a href=\"#s\(place)\">\(subject.id.markupEscaped)</a></td><td>\(subject.summary)</td></tr>"
        }
        let sections = try subjects.enumerated().map { place, subject in
            let missed = subject.missed.isEmpty ? "" : " Not covered: \(subject.missed.joined(separator: ", "))."
            return
                "<h2 id=\"s\(place)\">\(subject.id.markupEscaped)</h2>\n"
                + "<p>\(subject.summary).\(missed.markupEscaped)</p>\n"
                + (subject.isProcess ? try diagrams(of: subject) : table(of: subject))
        }
        return """
            <!doctype html>
            <html lang="en"><head><meta charset="utf-8"><title>Test coverage</title><style>\(style)</style></head><body>
            <svg width="0" height="0"><marker id="arrow" refX="5" refY="2.5" markerWidth="5" markerHeight="5" \
            orient="auto"><path d="M0 0L5 2.5L0 5z" fill="context-stroke"/></marker></svg>
            <h1>Test coverage</h1><p>Green and solid: covered. Red and dashed: not covered.</p>
            <table>\(rows.joined(separator: "\n"))</table>
            \(sections.joined(separator: "\n"))
            </body></html>

            """
    }

    private static func table(of decision: Coverage.Subject) -> String {
        func list(_ name: String, in value: JSONValue) -> [JSONValue] { value.member(name)?.arrayValue ?? [] }
        func cells(_ tag: String, _ texts: [String]) -> String {
            texts.map { "<\(tag)>\($0.markupEscaped)</\(tag)>" }.joined()
        }
        let columns = (list("inputs", in: decision.table) + list("outputs", in: decision.table)).map { column in
            [column.text("label"), column.text("expression"), column.text("name")].first { !$0.isEmpty } ?? ""
        }
        let rows = list("rules", in: decision.table).map { rule in
            let isCovered = decision.covered.contains(rule.digits("index"))
            let texts = (list("inputs", in: rule) + list("outputs", in: rule)).compactMap(\.stringValue)
            return "<tr class=\"\(isCovered ? "covered" : "missed")\">"
                + cells("td", [rule.digits("index")] + texts + [isCovered ? "yes" : "no"]) + "</tr>\n"
        }
        return "<table><tr>\(cells("th", ["Rule"] + columns + ["Covered"]))</tr>\n\(rows.joined())</table>"
    }

    /// One picture for each plane of the file that shows the process.
    private static func diagrams(of process: Coverage.Subject) throws -> String {
        var format = XMLFormat.bpmn
        format.otherNamespaces = ["BPMN/20100524/DI", "DD/20100524/DC", "DD/20100524/DI"].map {
            "http://www.omg.org/spec/" + $0
        }
        let document = try XMLReader.read(process.model, format: format)
        let byID = Dictionary(document.elements.compactMap { element in element["id"].map { ($0, element) } }) { $1 }
        let flows = Set(process.items)
        let pictures = document.elements.filter { $0.name == "BPMNPlane" }.compactMap { plane -> String? in
            var picture = Picture()
            for figure in plane.children.map({ document[$0] }) {
                guard let id = figure["bpmnElement"], let element = byID[id] else { continue }
                let parts = figure.children.map { document[$0] }
                if flows.contains(id) {
                    picture.addFlow(id, parts.filter { $0.name == "waypoint" }, isCovered: process.covered.contains(id))
                } else if let isEntered = process.entered[id], let bounds = parts.first(where: { $0.name == "Bounds" })
                {
                    picture.addShape(element, bounds, isExpanded: figure["isExpanded"] == "true", isCovered: isEntered)
                }
            }
            return picture.svg
        }
        return pictures.isEmpty ? "<p>The model has no diagram.</p>" : pictures.joined(separator: "\n")
    }
}

private struct Picture {
    private var parts: [String] = []
    private var points: [(x: Int, y: Int)] = []

    /// Nil if it is empty.
    var svg: String? {
        let (xs, ys) = (points.map(\.x), points.map(\.y))
        guard let left = xs.min(), let right = xs.max(), let top = ys.min(), let bottom = ys.max() else { return nil }
        let (width, height) = (right - left + 100, bottom - top + 100)
        return "<svg role=\"img\" width=\"\(width)\" viewBox=\"\(left - 50) \(top - 40) \(width) \(height)\">\n"
            + parts.joined(separator: "\n") + "\n</svg>"
    }

    private static func number(_ name: String, of element: XMLDocument.Element) -> Int {
        element[name].flatMap { Double($0) }.flatMap { Int32(exactly: $0.rounded()) }.map { Int($0) } ?? 0
    }

    private mutating func add(_ tag: String, _ attributes: String, id: String, isCovered: Bool) {
        let mark = isCovered ? "covered" : "missed"
        parts.append("<\(tag) class=\"\(mark)\" \(attributes)><title>\(id.markupEscaped)</title></\(tag)>")
    }

    mutating func addFlow(_ id: String, _ waypoints: [XMLDocument.Element], isCovered: Bool) {
        let line = waypoints.map { (x: Self.number("x", of: $0), y: Self.number("y", of: $0)) }
        points += line
        add(
            "polyline",
            "points=\"\(line.map { "\($0.x),\($0.y)" }.joined(separator: " "))\"",
            id: id,
            isCovered: isCovered
        )
    }

    mutating func addShape(
        _ element: XMLDocument.Element,
        _ bounds: XMLDocument.Element,
        isExpanded: Bool,
        isCovered: Bool
    ) {
        let (x, y) = (Self.number("x", of: bounds), Self.number("y", of: bounds))
        let (width, height) = (Self.number("width", of: bounds), Self.number("height", of: bounds))
        let (middle, level, id) = (x + width / 2, y + height / 2, element["id"] ?? "")
        points += [(x, y), (x + width, y + height)]
        var (box, isAbove) = ("x=\"\(middle - 50)\" y=\"\(y + height + 2)\" width=\"100\" height=\"48\"", true)
        if element.name.hasSuffix("Event") {
            add("circle", "cx=\"\(middle)\" cy=\"\(level)\" r=\"\(width / 2)\"", id: id, isCovered: isCovered)
        } else if element.name.hasSuffix("Gateway") {
            let corners = "\(x),\(level) \(middle),\(y) \(x + width),\(level) \(middle),\(y + height)"
            add("polygon", "points=\"\(corners)\"", id: id, isCovered: isCovered)
        } else {
            (box, isAbove) = ("x=\"\(x)\" y=\"\(y)\" width=\"\(width)\" height=\"\(height)\"", isExpanded)
            add("rect", box + " rx=\"10\"", id: id, isCovered: isCovered)
        }
        let label = (element["name"] ?? (isAbove ? "" : id)).markupEscaped
        parts.append("<foreignObject \(box)><div class=\"\(isAbove ? "above" : "")\">\(label)</div></foreignObject>")
    }
}

extension String {
    package var markupEscaped: String { XMLText.escaped(self) }
}
