import Basics

/// Reads XML with expat: namespaces, positions and limits; never a DTD, never an entity of the file's own.
package struct XMLReader {
    /// - Throws: what is wrong with the XML, at its first wrong place.
    package static func read(_ bytes: [UInt8], format: XMLFormat) throws(XMLFailure) -> XMLDocument {
        let start = XMLDocument.Position(line: 1, column: 1)
        if bytes.count > format.fileBytes {
            throw XMLFailure(
                rule: .tooLarge,
                position: start,
                message: "The file has \(bytes.count) bytes, and the limit is \(format.fileBytes).",
                advice: "Split the model into several files."
            )
        }
        guard !bytes.isEmpty, bytes.count <= Int32.max else {
            throw XMLFailure(
                rule: .notWellFormed,
                position: start,
                message: "The file is not XML: it has \(bytes.count) bytes.",
                advice: "Save the model as \(format.name) XML."
            )
        }
        // Expat reads the bytes as they are, so that positions are those of the file. It looks up other labels itself.
        let encoding = EncodingLabel.ofMark(in: bytes) ?? EncodingLabel.ofXML(bytes).flatMap(EncodingLabel.exact)
        let handler = DocumentHandler(format: format, encoding: encoding?.hasPrefix("UTF-") == true ? encoding : nil)
        do {
            try handler.parser.parse(bytes[...], for: handler)
        } catch {
            throw error as? XMLFailure ?? handler.failure(error as? XMLEventParser.SyntaxError)
        }
        return handler.builder.document
    }
}

/// Passes the parser's events to the builder, and stops at its first failure.
private final class DocumentHandler: XMLEventHandler {
    let parser: XMLEventParser
    var builder: XMLDocumentBuilder

    init(format: XMLFormat, encoding: String?) {
        self.parser = XMLEventParser(encoding: encoding, resolvesNamespaces: true)
        self.builder = XMLDocumentBuilder(format: format)
    }

    private var position: XMLDocument.Position {
        XMLDocument.Position(line: self.parser.line, column: self.parser.column)
    }

    func failure(_ error: XMLEventParser.SyntaxError?) -> XMLFailure {
        if let encoding = self.parser.unknownEncoding {
            return XMLFailure(
                rule: .notWellFormed,
                position: self.position,
                message: "The encoding \(quoted(encoding)) is not supported.",
                advice: "Save the model in UTF-8."
            )
        }
        return XMLFailure(
            rule: .notWellFormed,
            position: self.position,
            message: "The XML is not well-formed: \(error?.reason ?? "unknown").",
            advice: "Repair the file; it may be cut off or not in the encoding it declares."
        )
    }

    func open(_ name: UnsafePointer<CChar>, _ given: XMLEventParser.Attributes) throws {
        let format = self.builder.format
        self.builder.open(String(cString: name), at: self.position) {
            let attributes = given.prefix(format.attributeCount + 1).map {
                XMLDocument.Attribute(name: $0.name, value: $0.value)
            }
            let fit = attributes.allSatisfy { $0.value.utf8.count <= format.valueBytes }
            return fit && attributes.count <= format.attributeCount ? attributes : nil
        }
        if let failure = self.builder.failure { throw failure }
    }

    func close(_ name: UnsafePointer<CChar>) { self.builder.close() }

    func add(text: UnsafeRawBufferPointer) throws {
        guard self.builder.wantsText else { return }
        self.builder.add(text: String(decoding: text, as: UTF8.self), at: self.position)
        if let failure = self.builder.failure { throw failure }
    }

    func doctype(isAtEnd: Bool) throws {
        throw XMLFailure(
            rule: .doctype,
            position: self.position,
            message: "The file has a DOCTYPE, which is not allowed.",
            advice: "Remove it: models need neither a DTD nor entities."
        )
    }
}
