/// Collects the document from the events of an XML reader and enforces the limits.
struct XMLDocumentBuilder {
    let format: XMLFormat
    private(set) var document = XMLDocument()
    private(set) var failure: XMLFailure?
    private var elementCount = 0
    private var openNodes: [Int] = []
    /// How many elements are open inside a skipped one, itself included.
    private var skippedDepth = 0

    init(format: XMLFormat) {
        self.format = format
    }

    mutating func fail(_ rule: XMLFailure.Rule, at position: XMLDocument.Position, _ message: String, advice: String) {
        if self.failure == nil {
            self.failure = XMLFailure(rule: rule, position: position, message: message, advice: advice)
        }
    }

    /// An element begins.
    /// - Parameters:
    ///   - qualifiedName: namespace URI, a line feed, local name; or the local name alone.
    ///   - attributes: read only when the element is kept; nil when one exceeds the limits.
    mutating func open(
        _ qualifiedName: String,
        at position: XMLDocument.Position,
        attributes: () -> [XMLDocument.Attribute]?
    ) {
        guard self.failure == nil, self.admitsElement(at: position) else { return }
        if self.skippedDepth > 0 {
            self.skippedDepth += 1
            return
        }
        let parts = qualifiedName.split(separator: "\n", maxSplits: 1)
        let namespace = parts.count == 2 ? parts[0] : ""
        let name = String(parts.last ?? "")
        let own = self.format.rootNamespaces.first { $0 == namespace }
        if self.openNodes.isEmpty, own == nil, name == self.format.root {
            let found = namespace.isEmpty ? "no namespace" : "the namespace \(quoted(String(namespace)))"
            let wanted = self.format.rootNamespaces.last ?? ""
            let message = "The root element '\(name)' has \(found), but needs '\(wanted)'."
            return self.fail(.wrongRoot, at: position, message, advice: "Correct its 'xmlns'.")
        }
        if self.openNodes.isEmpty, name != self.format.root {
            self.fail(
                .wrongRoot,
                at: position,
                "The root element is \(quoted(name)), but a \(self.format.name) file needs '\(self.format.root)'.",
                advice: "Save the model as \(self.format.name) XML."
            )
            return
        }
        guard let namespace = own ?? self.format.otherNamespaces.first(where: { $0 == namespace }) else {
            self.skip(name, of: String(namespace), at: position)
            return
        }
        guard let attributes = attributes() else {
            self.failOnAttributes(of: name, at: position)
            return
        }
        self.append(
            XMLDocument.Element(
                namespace: namespace,
                name: name,
                attributes: attributes,
                position: position,
                parent: self.openNodes.last
            )
        )
    }

    mutating func close() {
        if self.skippedDepth > 0 {
            self.skippedDepth -= 1
        } else {
            _ = self.openNodes.popLast()
        }
    }

    /// Whether text at the current place is of any use; spares its copy where it is not.
    var wantsText: Bool {
        guard self.failure == nil, self.skippedDepth == 0, let node = self.openNodes.last else { return false }
        return self.format.keepsText(self.document, node)
    }

    mutating func add(text: String, at position: XMLDocument.Position) {
        guard self.wantsText, let node = self.openNodes.last else { return }
        if self.document.elements[node].text.utf8.count + text.utf8.count > self.format.valueBytes {
            self.fail(
                .valueTooLong,
                at: position,
                "An element has more than \(self.format.valueBytes) bytes of text.",
                advice: "Shorten the expression."
            )
            return
        }
        self.document.elements[node].text += text
        if self.document.elements[node].textPosition == nil {
            self.document.elements[node].textPosition = position
        }
    }

    private mutating func skip(_ name: String, of namespace: String, at position: XMLDocument.Position) {
        self.skippedDepth = 1
        guard self.document.skipped.count < 100,
            !self.document.skipped.contains(where: { $0.name == name && $0.namespace == namespace })
        else { return }
        self.document.skipped.append(
            .init(namespace: namespace, name: name, attributes: [], position: position, parent: self.openNodes.last)
        )
    }

    private mutating func append(_ node: XMLDocument.Element) {
        let index = self.document.elements.count
        self.document.elements.append(node)
        if let parent = node.parent {
            self.document.elements[parent].children.append(index)
        }
        self.openNodes.append(index)
    }

    private mutating func admitsElement(at position: XMLDocument.Position) -> Bool {
        self.elementCount += 1
        if self.elementCount > self.format.elementCount {
            self.fail(
                .tooManyElements,
                at: position,
                "The file has more than \(self.format.elementCount) XML elements.",
                advice: "Split the model into several files."
            )
            return false
        }
        if self.openNodes.count + self.skippedDepth >= self.format.depth {
            self.fail(
                .tooDeep,
                at: position,
                "XML elements are nested more than \(self.format.depth) deep.",
                advice: self.format.nestingAdvice
            )
            return false
        }
        return true
    }

    private mutating func failOnAttributes(of name: String, at position: XMLDocument.Position) {
        self.fail(
            .tooManyAttributes,
            at: position,
            "\(quoted(name)) has more than \(self.format.attributeCount) attributes, or one of more than "
                + "\(self.format.valueBytes) bytes.",
            advice: "Move long content out of the model."
        )
    }
}

/// A name of XML, which holds no control characters, as it is shown in messages.
func quoted(_ name: String) -> String { "'" + name.prefix(120) + (name.count > 120 ? "…'" : "'") }
