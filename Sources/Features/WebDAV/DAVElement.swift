import Basics
import Shares
import XMLReading

/// An element of a request's body. Unlike `XMLDocument` it keeps all namespaces and the order of text and children,
/// because properties must come back as they were set.
struct DAVElement {
    /// The namespace, a line feed and the local name; or the local name alone.
    typealias Name = String

    private enum Content {
        case text(String)
        case element(DAVElement)
    }

    private static let depthLimit = 64
    private static let xmlNamespace = "http://www.w3.org/XML/1998/namespace"

    let name: Name
    private var attributes: [(name: Name, value: String)]
    private var content: [Content] = []

    var children: [DAVElement] { content.compactMap { if case .element(let child) = $0 { child } else { nil } } }

    static func dav(_ localName: String) -> Name { "DAV:\n" + localName }

    /// The first child with this name in WebDAV's namespace.
    subscript(localName: String) -> DAVElement? { children.first { $0.name == Self.dav(localName) } }

    // MARK: Writing

    /// Declares every namespace that it uses, so it can stand anywhere.
    var xml: String { xml(within: nil) }

    static func empty(_ name: Name) -> String { DAVElement(name: name, attributes: []).xml }

    private static func parts(of name: Name) -> (namespace: String, localName: String) {
        let parts = name.utf8.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
        return (parts.count > 1 ? parts[0] : "", parts.last ?? "")
    }

    private func xml(within outer: String?) -> String {
        let (namespace, localName) = Self.parts(of: name)
        // That namespace has a fixed prefix, and may not be declared.
        let isReserved = namespace == Self.xmlNamespace
        let tag = isReserved ? "xml:\(localName)" : localName
        var text = "<\(tag)" + (namespace == outer || isReserved ? "" : " xmlns=\"\(XMLText.escaped(namespace))\"")
        for (place, attribute) in attributes.enumerated() {
            let (namespace, localName) = Self.parts(of: attribute.name)
            let prefix =
                switch namespace {
                case "": ""
                case Self.xmlNamespace: "xml:"
                default: "xmlns:a\(place)=\"\(XMLText.escaped(namespace))\" a\(place):"
                }
            text += " \(prefix)\(localName)=\"\(XMLText.escaped(attribute.value))\""
        }
        guard !content.isEmpty else { return text + "/>" }
        text += ">"
        for part in content {
            switch part {
            case .text(let characters): text += XMLText.escaped(characters)
            case .element(let child): text += child.xml(within: isReserved ? outer : namespace)
            }
        }
        return text + "</\(tag)>"
    }

    // MARK: Reading

    /// Refuses a document type declaration, and with it all entities.
    static func parse(_ bytes: [UInt8], root: String) throws(ShareError) -> DAVElement {
        let reader = Reader()
        do {
            try XMLEventParser(resolvesNamespaces: true).parse(bytes[...], for: reader)
        } catch {
            throw error as? ShareError ?? refusal((error as? XMLEventParser.SyntaxError)?.reason ?? "it is malformed")
        }
        guard let element = reader.root, element.name == dav(root) else {
            throw ShareError(.invalid, "The root element of the request must be '\(root)' in the namespace 'DAV:'")
        }
        return element
    }

    private static func refusal(_ reason: String) -> ShareError {
        ShareError(.invalid, "The XML in the request is refused: \(reason)")
    }

    private final class Reader: XMLEventHandler {
        /// A long namespace is declared once, but is part of every name that uses it.
        private static let nameBytesLimit = 256 << 10

        private var path: [DAVElement] = []
        private var nameBytes = 0
        private(set) var root: DAVElement?

        func open(_ name: UnsafePointer<CChar>, _ attributes: XMLEventParser.Attributes) throws {
            let name = try counted(String(cString: name))
            path.append(DAVElement(name: name, attributes: try attributes.map { (try counted($0.name), $0.value) }))
            if path.count > depthLimit { throw refusal("it is nested more than \(depthLimit) deep") }
        }

        func close(_ name: UnsafePointer<CChar>) {
            guard let element = path.popLast() else { return }
            if path.isEmpty { root = element } else { add(.element(element)) }
        }

        func add(text: UnsafeRawBufferPointer) { add(.text(String(decoding: text, as: UTF8.self))) }

        func doctype(isAtEnd: Bool) throws { throw refusal("it has a DOCTYPE. Remove it and its entities") }

        private func add(_ content: Content) { if !path.isEmpty { path[path.count - 1].content.append(content) } }

        private func counted(_ name: Name) throws -> Name {
            nameBytes += name.utf8.count
            if nameBytes > Self.nameBytesLimit { throw refusal("its names with their namespaces exceed 256 KiB") }
            return name
        }
    }
}
