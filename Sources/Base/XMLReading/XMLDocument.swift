/// The elements of a model file that its format reads. The root is element 0, and parents precede their children.
package struct XMLDocument: Sendable {
    /// A place in a file, both counted from 1.
    package struct Position: Sendable {
        package var line: Int
        package var column: Int
    }

    package struct Attribute: Sendable {
        /// Preceded by the namespace and a line feed if the attribute has a namespace.
        package var name: String
        package var value: String
    }

    package struct Element: Sendable {
        package var namespace: String
        /// Without its prefix.
        package var name: String
        package var attributes: [Attribute]
        package var position: Position
        package var parent: Int?
        package var children: [Int] = []
        /// Collected only where `XMLFormat.keepsText` asks for it.
        package var text = ""
        package var textPosition: Position?

        package subscript(attribute: String) -> String? { self.attributes.first { $0.name == attribute }?.value }
    }

    package internal(set) var elements: [Element] = []
    /// The first of each name among the elements of other namespaces, without their content. At most 100.
    package internal(set) var skipped: [Element] = []

    package subscript(element: Int) -> Element { self.elements[element] }

    /// The children with a name, in file order.
    package func children(of element: Int, _ name: String) -> [Int] {
        self.elements[element].children.filter { self.elements[$0].name == name }
    }

    package func child(of element: Int, _ name: String) -> Int? {
        self.elements[element].children.first { self.elements[$0].name == name }
    }
}

/// What to read of a file, and its limits.
package struct XMLFormat: Sendable {
    /// The format's name in messages.
    package var name: String
    package var root: String
    package var rootNamespaces: [String]
    /// Elements of any further namespace are skipped with everything inside.
    package var otherNamespaces: [String] = []
    package var keepsText: @Sendable (XMLDocument, _ element: Int) -> Bool = { _, _ in true }
    package var fileBytes = 4 * 1024 * 1024
    package var depth = 256
    package var elementCount = 500_000
    package var attributeCount = 128
    /// The length of one attribute value, and of the text inside one element.
    package var valueBytes = 2 * 1024 * 1024
    /// What to do about a file that is nested too deeply.
    package var nestingAdvice = "Split the model into smaller parts."

    package init(name: String, root: String, rootNamespaces: [String]) {
        self.name = name
        self.root = root
        self.rootNamespaces = rootNamespaces
    }
}

/// Why a file could not be read as XML. Reading stops at the first one.
package struct XMLFailure: Error {
    package enum Rule: Sendable {
        case notWellFormed, doctype, tooLarge, tooDeep, tooManyElements, tooManyAttributes, valueTooLong, wrongRoot
    }

    package var rule: Rule
    package var position: XMLDocument.Position
    package var message: String
    package var advice: String
}
