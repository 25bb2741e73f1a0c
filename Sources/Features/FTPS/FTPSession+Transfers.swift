import Glibc
import HTTPAPI
import Shares

/// The commands that use a data connection.
extension FTPSession {
    /// Sends the preliminary reply and waits for the client's connection.
    private typealias Connect = (_ text: String) async throws -> Link

    func transfer(_ command: FTPCommand) async throws -> Reply {
        let start = exchange(&offset, with: 0)
        defer { passive = nil }
        guard protectsData else { return Reply(521, "Data must be protected. Send PBSZ 0 and PROT P first") }
        guard let port = passive else { return Reply(425, "Send EPSV or PASV first") }
        let isUpload = ["STOR", "STOU", "APPE"].contains(command.verb)
        var isUnconnected = false
        func connect(_ text: String) async throws -> Link {
            isUnconnected = true
            try await send(Reply(150, text))
            let link = try await port.connection()
            isUnconnected = false
            return link
        }
        do {
            try await perform(command.verb, isUpload ? .writes : .reads) { share in
                do {
                    switch command.verb {
                    case "RETR": try await retrieve(command, from: start, share, connect)
                    case "STOR", "STOU", "APPE": try await store(command, from: start, share, connect)
                    default: try await list(command, share, connect)
                    }
                } catch is Link.Failure {
                    let advice = isUpload ? "Nothing is visible yet. Resume it, or send the file again" : "Try again"
                    throw ShareError(.timedOut, "The transfer was interrupted. \(advice)")
                }
            }
            return Reply(226, isUpload ? "The file is stored" : "The transfer is complete")
        } catch let error as ShareError {
            guard isUnconnected else { return Reply(error, isTransfer: true) }
            return Reply(425, "No data connection with TLS came from your address. Check the firewall's passive ports")
        }
    }

    private func retrieve(_ command: FTPCommand, from start: Int64, _ share: Share, _ connect: Connect) async throws {
        let download = try await share.read(share.file(at: folder.resolving(command.argument)), from: start)
        let (link, limit) = (try await connect("Sending \(download.byteCount) bytes"), settings.stallTimeout)
        try await download.send { try await link.send($0, within: limit) }
        await link.finish(within: limit)
    }

    private func store(_ command: FTPCommand, from start: Int64, _ share: Share, _ connect: Connect) async throws {
        let isUnique = command.verb == "STOU"
        let name = isUnique ? "upload-" + String(UInt64.random(in: 0...UInt64.max), radix: 16) : command.argument
        let path = try folder.resolving(name)
        var options = ShareUpload.Options()
        (options.offset, options.isResumable) = (isUnique ? 0 : start, !isUnique)
        if command.verb == "APPE", start == 0 { try await share.prepareToAppend(to: path, &options) }
        let upload = try await share.beginUpload(to: path, options)
        let link = try await connect(isUnique ? "FILE: \(name)" : "Send the file")
        try await upload.receive(from: DataReader(link, stallTimeout: settings.stallTimeout))
        uploads.add(path, by: share.subject, in: self)
    }

    private func list(_ command: FTPCommand, _ share: Share, _ connect: Connect) async throws {
        var text = command.argument[...]
        // Clients pass the options of ls.
        if command.verb != "MLSD", text.hasPrefix("-") { text = text.drop { $0 != " " }.dropFirst() }
        let path = try folder.resolving(String(text))
        var (entry, pattern) = (try await share.entry(at: path, isFolder: command.verb == "MLSD"), String?.none)
        if entry == nil, command.verb != "MLSD", path.name.contains(where: { "*?[".contains($0) }) {
            (entry, pattern) = (try await share.entry(at: path.parent, isFolder: true), path.name)
        }
        guard let entry else { throw ShareError(.notFound, "There is no folder '\(path)'") }
        // mget fetches the names that NLST gives, so those of single files keep the folder that the client named.
        let named = pattern != nil || !entry.isFolder ? text.utf8.dropLast(path.name.utf8.count) : text.utf8.prefix(0)
        let listing = Listing(command.verb, facts: facts, prefix: String(decoding: named, as: UTF8.self))
        let (link, limit) = (try await connect("Sending the list"), settings.stallTimeout)
        func write(_ entries: [ShareEntry]) async throws {
            var buffer: [UInt8] = []
            for entry in entries where pattern.map({ fnmatch($0, entry.name, 0) == 0 }) ?? true {
                listing.append(entry, to: &buffer)
                if buffer.count >= 256 << 10 {
                    try await link.send(exchange(&buffer, with: []), within: limit)
                }
            }
            if !buffer.isEmpty { try await link.send(buffer, within: limit) }
        }
        if entry.isFolder { try await share.list(entry, write) } else { try await write([entry]) }
        if entry.isFolder, !share.showsFiles(of: entry) {
            for path in uploads.paths(in: entry.path, by: share.subject) {
                if let own = try await share.entry(at: path) { try await write([own]) }
            }
        }
        await link.finish(within: limit)
    }
}

/// The content of an upload. It throws unless its connection ends regularly.
private final class DataReader: ByteSource {
    private let link: Link
    private let stallTimeout: Duration
    private var pieces: ArraySlice<[UInt8]> = []
    /// The unread part of the current piece.
    private var rest: ArraySlice<UInt8> = []
    private var hasEnded = false

    init(_ link: Link, stallTimeout: Duration) { (self.link, self.stallTimeout) = (link, stallTimeout) }

    func read(_ count: Int, into take: (UnsafeRawBufferPointer) -> Void) async throws {
        var wanted = count
        while wanted > 0, !hasEnded {
            if !rest.isEmpty {
                let part = rest.prefix(wanted)
                part.withUnsafeBytes(take)
                wanted -= part.count
                rest.removeFirst(part.count)
            } else if let piece = pieces.popFirst() {
                rest = piece[...]
            } else {
                pieces = try await link.receive(until: .now + stallTimeout)[...]
                hasEnded = pieces.isEmpty
            }
        }
    }
}
