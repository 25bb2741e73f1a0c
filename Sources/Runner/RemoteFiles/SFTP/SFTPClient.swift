import Glibc
import JobKit

struct SFTPClient: RemoteClient {
    /// Every server must accept reads and writes of this size.
    private static let blockBytes = 32_768
    /// How many blocks may be in flight. Waiting for each would make a distant server slow.
    private static let windowBlocks = 64
    /// Flags of `open`: read; write, create and truncate.
    private static let modes: (read: UInt32, write: UInt32) = (0x01, 0x1A)
    /// The flag of attributes that consist of permissions.
    private static let permissions = SFTPRequest.Field.number(4)

    let session: SFTPSession

    func list(_ folder: RemotePath) throws -> [RemoteFile] {
        let purpose = "list \(quoted(folder.text))"
        var (files, size) = ([RemoteFile](), 0)
        try session.perform(purpose) {
            try session.withHandle(SFTPRequest(.openFolder, .path(folder))) { handle in
                while var names = try session.response(to: session.send(SFTPRequest(.readFolder, handle)), .names) {
                    let count = try names.number()
                    guard count > 0 else { break }
                    for _ in 0..<count {
                        let (name, line, attributes) = (try names.text(), try names.text(), try names.attributes())
                        size += max(64, line.utf8.count, name.utf8.count)
                        // Without a mode, only the line in the style of `ls -l` tells a file from a folder.
                        guard attributes.type.map({ $0 == S_IFREG }) ?? line.hasPrefix("-") else { continue }
                        files.append(RemoteFile(name: name, size: attributes.size, modified: attributes.modified))
                    }
                    try session.checkListing(bytes: size, purpose)
                }
            }
        }
        return files
    }

    func file(at path: RemotePath) throws -> RemoteFile? {
        do {
            let attributes = try session.perform("read \(quoted(path.text))") {
                var response = try session.call(SFTPRequest(.stat, .path(path)), .attributes)
                return try response.attributes()
            }
            guard attributes.type != Int(S_IFDIR) else { throw path.folderFailure }
            return RemoteFile(name: path.name, size: attributes.size, modified: attributes.modified)
        } catch let failure as JobFailure where failure.code == "NOT_FOUND" {
            return nil
        }
    }

    func read(_ path: RemotePath, to purpose: String, receive: RemoteSession.Receiver) throws {
        try session.perform(purpose) {
            try session.withHandle(SFTPRequest(.open, .path(path), .number(Self.modes.read), .number(0))) { handle in
                var (offset, size) = (0, Self.blockBytes)
                while let short = try readBlocks(of: size, from: &offset, handle, receive) {
                    // Either the file ends here, or the server sends no more than this at once.
                    size = max(short, 4_096)
                }
            }
        }
    }

    /// Reads until a block is shorter than was asked for, which leaves a gap before those that are in flight.
    ///
    /// - Returns: the size of that block; nil at the end of the file.
    private func readBlocks(
        of size: Int,
        from offset: inout Int,
        _ handle: SFTPRequest.Field,
        _ receive: RemoteSession.Receiver
    ) throws -> Int? {
        var (requests, window) = ([UInt32](), 1)
        while true {
            while requests.count < window {
                let start = offset + requests.count * size
                requests.append(try session.send(SFTPRequest(.read, handle, .offset(start), .number(UInt32(size)))))
            }
            var response = try session.response(to: requests.removeFirst(), .data)
            let block = try response?.bytes() ?? []
            guard block.count <= size else { throw SFTPResponse.Malformed() }
            try block.withUnsafeBytes(receive)
            (offset, window) = (offset + block.count, min(window + 1, Self.windowBlocks))
            guard block.count < size else { continue }
            for id in requests {
                // Some servers refuse to read beyond the end.
                do { _ = try session.response(to: id, .data) } catch let error as JobFailure where error.code == "FILE"
                {}
            }
            return block.isEmpty ? nil : block.count
        }
    }

    func write(_ source: FileSource, at path: RemotePath, to purpose: String) throws {
        let open = SFTPRequest(.open, .path(path), .number(Self.modes.write), Self.permissions, .number(0o644))
        try session.perform(purpose) {
            try session.withHandle(open) { handle in
                var (offset, requests) = (0, [UInt32]())
                while case let block = try session.piece(of: source, at: offset, limit: Self.blockBytes), !block.isEmpty
                {
                    if requests.count == Self.windowBlocks {
                        _ = try session.response(to: requests.removeFirst(), .status)
                    }
                    requests.append(try session.send(SFTPRequest(.write, handle, .offset(offset), .bytes(block))))
                    offset += block.count
                }
                for id in requests { _ = try session.response(to: id, .status) }
            }
        }
    }

    func makeFolder(_ folder: RemotePath) throws {
        for step in folder.lineage {
            do {
                let request = SFTPRequest(.makeFolder, .path(step), Self.permissions, .number(0o755))
                try run(request, to: "create \(quoted(folder.text))")
            } catch let failure as JobFailure where ["FILE", "NOT_FOUND"].contains(failure.code) {}
        }
    }

    func rename(_ path: RemotePath, to target: RemotePath, replacing: Bool) throws {
        try run(SFTPRequest(.rename, .path(path), .path(target)), to: "write \(quoted(target.text))")
    }

    func delete(_ path: RemotePath) throws {
        try run(SFTPRequest(.remove, .path(path)), to: "delete \(quoted(path.text))")
    }

    private func run(_ request: SFTPRequest, to purpose: String) throws {
        try session.perform(purpose) { _ = try session.call(request) }
    }
}
