import Basics
import XMLReading

/// One file while it is compiled: its XML, and what it declares.
final class Source {
    /// DMN 1.1 to 1.5, and the drafts of 1.1 that early modelers wrote. All are read as one model.
    private static let format: XMLFormat = {
        let versions = [
            "20151101/dmn.xsd", "20151101/dmn11.xsd", "20180521/MODEL/", "20191111/MODEL/", "20211108/MODEL/",
            "20230324/MODEL/",
        ]
        let namespaces = versions.flatMap {
            ["http://www.omg.org/spec/DMN/\($0)", "https://www.omg.org/spec/DMN/\($0)"]
        }
        var format = XMLFormat(name: "DMN", root: "definitions", rootNamespaces: namespaces)
        format.otherNamespaces = ["http://camunda.org/schema/zeebe/1.0"]
        return format
    }()

    let name: String
    let document: XMLDocument
    /// The elements of the requirements graph in file order, and their indexes among the graph's nodes.
    var nodes: [(element: Int, index: Int)] = []
    var nodesByID: [String: Int] = [:]
    /// Item definitions by name, imported ones behind their prefix.
    var types: [String: Int] = [:]
    /// The index of its first own item definition. Those that it imports are not passed on.
    var firstType = 0
    var imports: [(prefix: String, source: Source)] = []
    /// The names that any of its expressions may use.
    var names: [String] = []

    init(_ file: DMNFile) throws(DMNError) {
        self.name = file.name
        do {
            self.document = try XMLReader.read(file.bytes, format: Self.format)
        } catch {
            let finding = DMNFinding(
                resourceName: file.name,
                line: error.position.line,
                column: error.position.column,
                message: "\(error.message) \(error.advice)"
            )
            throw DMNError(findings: [finding])
        }
    }

    var namespace: String { self.document[0]["namespace"] ?? "" }

    /// Files for Camunda 8 say so; others may rely on what Camunda 7 did.
    var isForCamunda8: Bool { self.platform == "Camunda Cloud" }
    var platform: String? { self.document[0]["http://camunda.org/schema/modeler/1.0\nexecutionPlatform"] }

    /// An attribute without the white space around it; nil if it is empty.
    func attribute(_ name: String, of element: Int?) -> String? {
        element.flatMap { self.document[$0][name] }.map(Self.trimmed).flatMap { $0.isEmpty ? nil : $0 }
    }

    /// The text of a child, without the white space around it.
    func text(of element: Int?, _ name: String = "text") -> String {
        self.child(of: element, name).map { Self.trimmed(self.document[$0].text) } ?? ""
    }

    func child(of element: Int?, _ name: String) -> Int? { element.flatMap { self.document.child(of: $0, name) } }

    func children(of element: Int, _ name: String) -> [Int] { self.document.children(of: element, name) }

    func finding(at element: Int, _ message: String) -> DMNFinding {
        let owner = sequence(first: element) { self.document[$0].parent }.first { self.document[$0]["id"] != nil }
        return DMNFinding(
            resourceName: self.name,
            line: self.document[element].position.line,
            column: self.document[element].position.column,
            elementID: self.attribute("id", of: owner),
            message: message
        )
    }

    static func trimmed(_ text: String) -> String {
        String(decoding: text.utf8.trimming { $0 <= 0x20 }, as: UTF8.self)
    }

    /// Whether FEEL reads a name as one word without being told of it.
    static func isWord(_ name: some StringProtocol) -> Bool {
        guard let first = name.utf8.first, first > 0x39 else { return false }
        return name.utf8.allSatisfy { $0 == 0x5F || 0x30...0x39 ~= $0 || 0x61...0x7A ~= ($0 | 0x20) }
    }
}
