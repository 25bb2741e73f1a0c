import CExpat
import Glibc
import JobKit

/// Streams one XML file of a workbook through expat. Names reach the handlers without their prefixes.
final class XMLPart {
    struct Attributes {
        fileprivate let list: UnsafeMutablePointer<UnsafePointer<XML_Char>?>?

        subscript(name: StaticString) -> String? {
            let wanted = UnsafeRawPointer(name.utf8Start).assumingMemoryBound(to: CChar.self)
            var next = 0
            // Expat ends the list of names and values with a null pointer.
            while let list, let key = list[next], let value = list[next + 1] {
                if strcmp(XMLPart.local(key), wanted) == 0 { return String(cString: value) }
                next += 2
            }
            return nil
        }
    }

    private static let pieceBytes = 64 << 10
    private static let depthLimit = 64

    var onOpen: (String, Attributes) throws -> Void = { _, _ in }
    var onClose: (String) throws -> Void = { _ in }
    var onText: (ByteSpan) throws -> Void = { _ in }
    private let archive: Archive
    private let name: String
    private let parser: XML_Parser
    private var failure: (any Error)?
    private var isPaused = false
    private var isAtEnd = false
    private var depth = 0
    /// Expat holds all of an unfinished tag, so this bounds its memory.
    private var bytesSinceEvent = 0

    /// - Parameter archive: at the beginning of the entry.
    init(_ archive: Archive, name: String) throws {
        guard let parser = XML_ParserCreate(nil) else { throw JobFailure("FILE", "there is not enough memory") }
        (self.archive, self.name, self.parser) = (archive, name, parser)
        XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
        XML_SetElementHandler(
            parser,
            { part, name, list in
                XMLPart.handle(part) { part in
                    part.depth += 1
                    guard let name, part.depth <= XMLPart.depthLimit else { throw part.damaged("too many levels") }
                    try part.onOpen(String(cString: XMLPart.local(name)), Attributes(list: list))
                }
            },
            { part, name in
                XMLPart.handle(part) { part in
                    part.depth -= 1
                    if let name { try part.onClose(String(cString: XMLPart.local(name))) }
                }
            }
        )
        XML_SetCharacterDataHandler(parser) { part, characters, count in
            let start = UnsafeRawPointer(characters)?.assumingMemoryBound(to: UInt8.self)
            XMLPart.handle(part) { try $0.onText(ByteSpan(start: start, count: Int(count))) }
        }
        XML_SetStartDoctypeDeclHandler(parser) { part, _, _, _, _ in
            XMLPart.handle(part) { throw $0.damaged("a DOCTYPE") }
        }
    }

    deinit { XML_ParserFree(parser) }

    private static func local(_ name: UnsafePointer<CChar>) -> UnsafePointer<CChar> {
        strchr(name, Int32(UInt8.colon)).map { UnsafePointer($0) + 1 } ?? name
    }

    private static func handle(_ pointer: UnsafeMutableRawPointer?, _ body: (XMLPart) throws -> Void) {
        guard let part = pointer.map({ Unmanaged<XMLPart>.fromOpaque($0).takeUnretainedValue() }), part.failure == nil
        else { return }
        part.bytesSinceEvent = 0
        do {
            try body(part)
        } catch {
            part.failure = error
            XML_StopParser(part.parser, XML_Bool(0))
        }
    }

    func damaged(_ reason: String) -> JobFailure {
        .badContent("The workbook is damaged (\(name): \(reason)). Open it in a spreadsheet program and save it again")
    }

    /// For handlers: makes `run` return after this event.
    func pause() { XML_StopParser(parser, XML_Bool(1)) }

    /// - Returns: true if a handler has paused it, false at the end.
    @discardableResult
    func run(_ attempt: Attempt) throws -> Bool {
        while isPaused || !isAtEnd {
            let status: XML_Status
            if isPaused {
                status = XML_ResumeParser(parser)
            } else {
                try attempt.check()
                guard bytesSinceEvent <= RowLimits.rowBytes, let buffer = XML_GetBuffer(parser, Int32(Self.pieceBytes))
                else { throw damaged("a tag is too long") }
                let count = try archive.read(into: buffer, count: Self.pieceBytes)
                (isAtEnd, bytesSinceEvent) = (count == 0, bytesSinceEvent + count)
                status = XML_ParseBuffer(parser, Int32(count), isAtEnd ? 1 : 0)
            }
            if let failure { throw failure }
            guard status != XML_STATUS_ERROR else {
                throw damaged(XML_ErrorString(XML_GetErrorCode(parser)).map { String(cString: $0) } ?? "not XML")
            }
            isPaused = status == XML_STATUS_SUSPENDED
            if isPaused { return true }
        }
        return false
    }
}
