/// An XML element of Thalweg's namespace, kept as it was written. The parser has checked it against its
/// `ExtensionRule`, so an attribute that is present has the declared form.
package struct ExtensionElement: Hashable, Sendable {
    /// Without its prefix.
    package var name: String
    /// The non-empty attributes.
    package var attributes: [String: String]
    package var text: String
    package var children: [ExtensionElement]

    package init(name: String, attributes: [String: String], text: String = "", children: [ExtensionElement] = []) {
        self.name = name
        self.attributes = attributes
        self.text = text
        self.children = children
    }

    package subscript(attribute: String) -> String? { attributes[attribute] }

    package func child(_ name: String) -> ExtensionElement? { children.first { $0.name == name } }
    package func children(_ name: String) -> [ExtensionElement] { children.filter { $0.name == name } }

    package func expression(_ attribute: String) -> ModelExpression? {
        attributes[attribute].map { $0.hasPrefix("=") ? .feel(String($0.dropFirst())) : .literal($0) }
    }

    package func integer(_ attribute: String) -> Int? { attributes[attribute].flatMap { Int($0) } }

    package func milliseconds(_ attribute: String) -> Int64? {
        attributes[attribute].flatMap(DurationText.milliseconds)
    }

    /// The items of an attribute that separates them by commas or spaces.
    package func names(_ attribute: String) -> [String] { Self.names(in: attributes[attribute] ?? "") }

    package static func names(in text: String) -> [String] {
        text.split { $0 == "," || $0.isWhitespace }.map(String.init)
    }
}

extension Element {
    /// The first extension with this name.
    package subscript(extension name: String) -> ExtensionElement? { extensionElements.first { $0.name == name } }

    /// Whether it calls a service that is chosen, or whose access to variables is restricted.
    package var isServiceNode: Bool { kind == .serviceTask && self[extension: "serviceNode"] != nil }

    /// The variables that its service may read and write; nil if it declares none.
    package var declaredAccess: (read: [String], write: [String])? {
        (self[extension: "access"] ?? self[extension: "serviceNode"]?.child("access"))
            .map { ($0.names("read"), $0.names("write")) }
    }
}
