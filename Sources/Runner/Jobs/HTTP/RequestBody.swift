import Basics
import JSON
import JobKit
import JobSchema
import OutboundHTTP
import ProcessKit

/// The body of a request. Files are streamed, and read anew each time that it is sent.
struct RequestBody: Sendable {
    private enum Segment: Sendable {
        case bytes([UInt8])
        case file(FileSource)
    }

    /// The arguments that give a body.
    static let arguments = ["body", "form", "multipart", "bodyFile"]
    static let formType = "application/x-www-form-urlencoded"

    private static let partMembers = [
        JobArgument("file", .text, "").oneOf("content"), JobArgument("value", .any, "").oneOf("content"),
        JobArgument("filename", .text, ""), JobArgument("contentType", .text, ""),
    ]

    let contentType: String
    private let segments: [Segment]

    init(_ bytes: [UInt8], contentType: String) { self.init(segments: [.bytes(bytes)], contentType: contentType) }

    private init(segments: [Segment], contentType: String) {
        self.segments = segments
        self.contentType = contentType
    }

    /// Nil if the job has none. Opens files, so it blocks.
    static func make(_ with: JobArguments, _ files: JobFiles, _ attempt: Attempt) throws -> RequestBody? {
        if let body = with["body"] {
            let type = body.stringValue == nil ? "application/json" : "text/plain; charset=utf-8"
            return RequestBody(body.contentBytes, contentType: type)
        }
        if let path = try with.text("bodyFile") {
            let file = try files.source(path)
            return RequestBody(segments: [.file(file)], contentType: type(ofFile: file.path))
        }
        if let form = try with.object("form") {
            let pairs = try fields(of: form).map { field -> String in
                guard let text = field.value.scalarText else {
                    throw form.mismatch(field.name, expected: "a text, a number or a list of them")
                }
                return "\(field.name.percentEncoded)=\(text.percentEncoded)"
            }
            return RequestBody(Array(pairs.joined(separator: "&").utf8), contentType: formType)
        }
        return try with.object("multipart").map { try multipart($0, files, attempt) }
    }

    /// A list repeats its field.
    private static func fields(of object: JobArguments) -> [(name: String, value: JSONValue)] {
        object.members.flatMap { member in
            (member.value.arrayValue ?? [member.value]).filter { !$0.isNull }.map { (name: member.key, value: $0) }
        }
    }

    private static func type(ofFile path: String) -> String { MediaType.of(file: path) ?? MediaType.unknown }

    /// RFC 7578.
    private static func multipart(_ object: JobArguments, _ files: JobFiles, _ attempt: Attempt) throws
        -> RequestBody
    {
        let parts = try fields(of: object).map { try Part($0.name, $0.value, files) }
        // The same in every attempt: a server may compare the bodies of requests with the same idempotency key.
        var seed = Array(attempt.idempotencyKey.utf8)
        for part in parts {
            switch part.content {
            case .bytes(let bytes): seed += bytes
            case .file(let file): seed += file.stamp.utf8
            }
        }
        var form = MultipartWriter(boundary: "thalweg-" + Digest.hexadecimal(Array(Digest.of(seed).prefix(20))))
        let segments = parts.flatMap { part -> [Segment] in
            form.add(part.name, filename: part.filename, type: part.type)
            return [.bytes(form.take()), part.content]
        }
        return RequestBody(segments: segments + [.bytes(form.finish())], contentType: form.contentType)
    }

    private struct Part {
        let name: String
        let content: Segment
        var filename: String?
        var type: String?

        init(_ name: String, _ value: JSONValue, _ files: JobFiles) throws {
            self.name = name
            if let text = value.scalarText {
                content = .bytes(Array(text.utf8))
                return
            }
            let part = try JobArguments(value, declared: partMembers, path: "with.multipart.\(name)")
            let (path, given) = (try part.text("file"), part["value"])
            guard path == nil || given == nil else {
                throw JobFailure.invalid("The part \(quoted(name)) has both 'file' and 'value'. Give only one")
            }
            let file = try path.map { try files.source($0) }
            content = file.map { .file($0) } ?? .bytes(given?.contentBytes ?? [])
            filename = try part.text("filename") ?? file?.name
            let isJSON = given != nil && given?.scalarText == nil
            let implied = isJSON ? "application/json" : filename.map(RequestBody.type(ofFile:))
            type = try part.text("contentType") ?? implied
            if type?.utf8.contains(where: { $0 < 32 }) == true {
                throw part.mismatch("contentType", expected: "one line")
            }
        }
    }

    func content(_ attempt: Attempt) -> OutboundRequest.Body {
        if segments.count == 1, case .bytes(let bytes) = segments[0] { return .bytes(bytes) }
        var length = 0
        for segment in segments {
            switch segment {
            case .bytes(let bytes): length += bytes.count
            case .file(let file): length += file.size
            }
        }
        return .stream(length: length) { write in
            for segment in segments {
                switch segment {
                case .bytes(let bytes): try await write(bytes)
                case .file(let file): try await Self.send(file, to: write, attempt)
                }
            }
        }
    }

    private static func send(_ file: FileSource, to write: ([UInt8]) async throws -> Void, _ attempt: Attempt)
        async throws
    {
        var offset = 0
        repeat {
            let piece = try await onOwnThread { [offset] in
                let piece = try file.piece(at: offset, limit: 1 << 20, attempt)
                // Before the piece is sent, so that the server never gets all of a file that has changed.
                try file.checkUnchanged()
                return piece
            }
            if piece.isEmpty { return }
            offset += piece.count
            try await write(piece)
        } while offset < file.size
    }
}
