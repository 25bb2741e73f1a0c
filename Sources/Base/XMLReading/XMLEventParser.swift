import Basics
import CExpat

/// Receives the events of an `XMLEventParser`. An error stops the parser, which then throws it.
package protocol XMLEventHandler: AnyObject {
    func open(_ name: UnsafePointer<CChar>, _ attributes: XMLEventParser.Attributes) throws
    func close(_ name: UnsafePointer<CChar>) throws
    /// A text may arrive in several pieces.
    func add(text: UnsafeRawBufferPointer) throws
    /// Called at the start and at the end of a DOCTYPE. It must throw at one of them, or its entities take effect.
    func doctype(isAtEnd: Bool) throws
}

/// A streaming parser, and the only code that calls expat. Pointers in events are valid only during the event.
package final class XMLEventParser {
    package struct Attributes: Sequence, IteratorProtocol {
        /// Names and values in turn, ended by a null pointer.
        fileprivate var list: UnsafeMutablePointer<UnsafePointer<CChar>?>?

        package mutating func next() -> (name: String, value: String)? {
            guard let name = list?[0], let value = list?[1] else { return nil }
            list = list?.advanced(by: 2)
            return (String(cString: name), String(cString: value))
        }

        /// The value for a name with any prefix.
        package subscript(localName: StaticString) -> String? {
            var rest = list
            while let name = rest?[0], let value = rest?[1] {
                var (given, wanted) = (XMLEventParser.local(name), localName.utf8Start)
                while given.pointee == wanted.pointee, wanted.pointee != 0 { (given, wanted) = (given + 1, wanted + 1) }
                if given.pointee == wanted.pointee { return String(cString: value) }
                rest = rest?.advanced(by: 2)
            }
            return nil
        }
    }

    /// The input is not well-formed.
    package struct SyntaxError: Error {
        package let reason: String
        package let isUndefinedEntity: Bool
    }

    /// An encoding that the input declares and that is not supported.
    private(set) var unknownEncoding: String?
    private let parser: XML_Parser
    private var handler: (any XMLEventHandler)?
    private var failure: (any Error)?

    /// - Parameters:
    ///   - encoding: overrides the input's declaration.
    ///   - resolvesNamespaces: a name in a namespace is its URI, a line feed and the local name. Expat refuses a URI
    ///     that contains a line feed.
    package init(encoding: String? = nil, resolvesNamespaces: Bool = false) {
        guard let parser = resolvesNamespaces ? XML_ParserCreateNS(encoding, 10) : XML_ParserCreate(encoding) else {
            preconditionFailure("expat is out of memory")
        }
        self.parser = parser
        let this = Unmanaged.passUnretained(self).toOpaque()
        XML_SetUserData(parser, this)
        XML_SetStartElementHandler(parser) { this, name, list in
            XMLEventParser.deliver(this) { if let name { try $0.open(name, Attributes(list: list)) } }
        }
        XML_SetEndElementHandler(parser) { this, name in
            XMLEventParser.deliver(this) { if let name { try $0.close(name) } }
        }
        XML_SetCharacterDataHandler(parser) { this, text, count in
            XMLEventParser.deliver(this) { try $0.add(text: UnsafeRawBufferPointer(start: text, count: Int(count))) }
        }
        XML_SetDoctypeDeclHandler(
            parser,
            { this, _, _, _, _ in XMLEventParser.deliver(this) { try $0.doctype(isAtEnd: false) } },
            { this in XMLEventParser.deliver(this) { try $0.doctype(isAtEnd: true) } }
        )
        XML_SetUnknownEncodingHandler(parser, { XMLEventParser.of($0)?.describe($1, $2) == true ? 1 : 0 }, this)
    }

    deinit { XML_ParserFree(parser) }

    /// Of the current event or the error, from 1.
    package var line: Int { Int(clamping: XML_GetCurrentLineNumber(parser)) }
    var column: Int { Int(clamping: XML_GetCurrentColumnNumber(parser)) + 1 }
    /// Of the current event, in bytes.
    package var offset: Int { Int(XML_GetCurrentByteIndex(parser)) }

    /// Parses the next piece of input, of less than 2 GiB.
    /// - Returns: whether the handler has called `pause`.
    @discardableResult
    package func parse(_ bytes: ArraySlice<UInt8>, isLast: Bool = true, for handler: any XMLEventHandler) throws -> Bool
    {
        try run(handler) {
            bytes.withUnsafeBytes {
                XML_Parse(parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32($0.count), isLast ? 1 : 0)
            }
        }
    }

    /// For handlers: makes the parser return after this event.
    package func pause() { XML_StopParser(parser, XML_Bool(1)) }

    /// Continues with the piece in which it was paused.
    package func resume(for handler: any XMLEventHandler) throws -> Bool {
        try run(handler) { XML_ResumeParser(parser) }
    }

    /// A name without its prefix.
    package static func local(_ name: UnsafePointer<CChar>) -> UnsafePointer<CChar> {
        var next = name
        while next.pointee != 0, next.pointee != UInt8(ascii: ":") { next += 1 }
        return next.pointee == 0 ? name : next + 1
    }

    private func run(_ handler: any XMLEventHandler, _ call: () -> XML_Status) throws -> Bool {
        self.handler = handler
        let status = call()
        self.handler = nil
        if let failure { throw failure }
        guard status == XML_STATUS_ERROR else { return status == XML_STATUS_SUSPENDED }
        let code = XML_GetErrorCode(parser)
        let reason = XML_ErrorString(code).map { String(cString: $0) } ?? "unknown"
        throw SyntaxError(reason: reason, isUndefinedEntity: code == XML_ERROR_UNDEFINED_ENTITY)
    }

    private static func of(_ pointer: UnsafeMutableRawPointer?) -> XMLEventParser? {
        pointer.map { Unmanaged<XMLEventParser>.fromOpaque($0).takeUnretainedValue() }
    }

    private static func deliver(_ pointer: UnsafeMutableRawPointer?, _ event: (any XMLEventHandler) throws -> Void) {
        // Expat may report a few more events after it was stopped.
        guard let this = of(pointer), this.failure == nil, let handler = this.handler else { return }
        do {
            try event(handler)
        } catch {
            this.failure = error
            XML_StopParser(this.parser, XML_Bool(0))
        }
    }

    /// Gives expat the table of an encoding that it lacks. Returns whether there is one.
    private func describe(_ name: UnsafePointer<CChar>?, _ encoding: UnsafeMutablePointer<XML_Encoding>?) -> Bool {
        guard let name = name.map({ String(cString: $0) }), let encoding else { return false }
        guard let characters = Self.characters(name) else {
            unknownEncoding = name
            return false
        }
        withUnsafeMutableBytes(of: &encoding.pointee.map) { map in
            let map = map.bindMemory(to: Int32.self)
            for (byte, character) in zip(map.indices, characters) { map[byte] = character }
        }
        (encoding.pointee.convert, encoding.pointee.release) = (nil, nil)
        return true
    }

    /// The character of each byte, or -1. Nil for an encoding that is unknown, or has characters of several bytes.
    private static func characters(_ label: String) -> [Int32]? {
        guard let name = EncodingLabel.exact(label), let converter = Iconv(from: name, to: "UTF-8") else { return nil }
        var table: [Int32] = []
        for byte in UInt8.min...UInt8.max {
            var (input, output) = ([byte][...], [UInt8]())
            let isValid = converter.convert(&input, into: &output, isLast: false)
            if isValid, !converter.convert(&input, into: &output, isLast: true) || output.isEmpty { return nil }
            table.append(String(decoding: output, as: UTF8.self).unicodeScalars.first.map { Int32($0.value) } ?? -1)
        }
        // Expat reads markup as ASCII.
        return table[0x3C] == 0x3C ? table : nil
    }
}
