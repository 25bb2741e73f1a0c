// The packets of SFTP version 3 (draft-ietf-secsh-filexfer-02).

struct SFTPRequest {
    enum Kind: UInt8 {
        case initialize = 1
        case open = 3
        case close, read, write
        case openFolder = 11
        case readFolder, remove, makeFolder
        case stat = 17
        case rename
    }

    enum Field {
        case number(UInt32)
        case offset(Int)
        case bytes([UInt8])

        /// The server resolves a relative path from the login folder.
        static func path(_ path: RemotePath) -> Field {
            .bytes(Array((path.onServer.isEmpty ? "." : path.onServer).utf8))
        }
    }

    private let kind: Kind
    private let fields: [Field]

    init(_ kind: Kind, _ fields: Field...) { (self.kind, self.fields) = (kind, fields) }

    /// - Parameter id: for `initialize`, the version.
    func encoded(id: UInt32) -> [UInt8] {
        func bigEndian(_ number: some FixedWidthInteger) -> [UInt8] {
            withUnsafeBytes(of: number.bigEndian) { Array($0) }
        }
        var body = [kind.rawValue] + bigEndian(id)
        for field in fields {
            switch field {
            case .number(let number): body += bigEndian(number)
            case .offset(let offset): body += bigEndian(UInt64(offset))
            case .bytes(let bytes): body += bigEndian(UInt32(bytes.count)) + bytes
            }
        }
        return bigEndian(UInt32(body.count)) + body
    }
}

/// A response, which is consumed from its beginning.
struct SFTPResponse {
    enum Kind: UInt8 {
        case version = 2
        case status = 101
        case handle, data, names, attributes
    }

    /// The server does not follow the protocol.
    struct Malformed: Error {}

    struct Attributes {
        var size: Int?
        var modified: Int64?
        /// The bits of the mode that tell files from folders and links; nil if the server leaves them out.
        var type: Int?
    }

    private var rest: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) { rest = bytes[...] }

    private mutating func take(_ count: Int) throws -> ArraySlice<UInt8> {
        guard count <= rest.count else { throw Malformed() }
        defer { rest = rest[(rest.startIndex + count)...] }
        return rest[..<(rest.startIndex + count)]
    }

    mutating func number(bytes: Int = 4) throws -> Int { try take(bytes).reduce(0) { $0 << 8 | Int($1) } }

    mutating func bytes() throws -> ArraySlice<UInt8> { try take(number()) }

    mutating func text() throws -> String { String(decoding: try bytes(), as: UTF8.self) }

    mutating func attributes() throws -> Attributes {
        var attributes = Attributes()
        let flags = try number()
        if flags & 1 != 0, case let size = try number(bytes: 8), size >= 0 { attributes.size = size }
        // The owner and the group.
        if flags & 2 != 0 { _ = try take(8) }
        if flags & 4 != 0, case let type = try number() & 0o170000, type != 0 { attributes.type = type }
        if flags & 8 != 0 {
            // The time of the last access.
            _ = try take(4)
            attributes.modified = Int64(try number())
        }
        // Extensions, each with a name and a value.
        if flags & 0x8000_0000 != 0 { for _ in 0..<(try 2 * number()) { _ = try bytes() } }
        return attributes
    }
}
