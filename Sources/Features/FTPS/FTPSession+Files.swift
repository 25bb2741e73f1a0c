import Networking
import Shares

/// The commands that need a login.
extension FTPSession {
    func fileReply(to command: FTPCommand) async throws -> Reply {
        let argument = command.argument
        switch command.verb {
        case "PWD", "XPWD": return Reply(257, "\(Self.quoted(folder)) is the current folder")
        case "CWD", "XCWD": return try await enter(path(argument))
        case "CDUP", "XCUP": return try await enter(folder.parent)
        case "MKD", "XMKD":
            let path = try path(argument)
            try await perform("MKD", .writes) { try await $0.makeFolder(at: path) }
            return Reply(257, "\(Self.quoted(path)) was created")
        case "RMD", "XRMD":
            let path = try path(argument)
            try await perform("RMD", .deletes) { try await $0.remove($0.existingEntry(at: path, isFolder: true)) }
            return Reply(250, "The folder was deleted")
        case "DELE":
            let path = try path(argument)
            try await perform("DELE", .deletes) { try await $0.removeFile(at: path) }
            return Reply(250, "The file was deleted")
        case "RNFR":
            renaming = nil
            let path = try path(argument)
            renaming = try await perform("RNFR", .reads) { try await $0.existingEntry(at: path).path }
            return Reply(350, "Send RNTO")
        case "RNTO": return try await rename(to: path(argument))
        case "SIZE":
            let path = try path(argument)
            return Reply(213, String(try await perform("SIZE", .reads) { try await $0.resumableSize(at: path) }))
        case "MDTM":
            let path = try path(argument)
            return Reply(213, Listing.time(try await perform("MDTM", .reads) { try await $0.file(at: path) }))
        case "MLST":
            let path = try folder.resolving(argument)
            let entry = try await perform("MLST", .reads) { try await $0.existingEntry(at: path) }
            return Reply(250, "Facts", details: [Listing.facts(facts, of: entry) + " \(path)"])
        case "REST":
            guard let number = Int64(argument), number >= 0 else { return Reply(501, "REST takes a number of bytes") }
            offset = number
            return Reply(350, "Send RETR or STOR")
        case "PASV", "EPSV": return await listen(command)
        case "LIST", "NLST", "MLSD", "RETR", "STOR", "STOU", "APPE": return try await transfer(command)
        case "ABOR":
            passive = nil
            return Reply(226, "No transfer is running now")
        case "STAT" where argument.isEmpty: return Reply(211, "Logged in, with TLS")
        case "SITE" where argument.uppercased().hasPrefix("CHMOD "): return Reply(200, "Files have no modes here")
        default: return Reply(502, "That command is not supported")
        }
    }

    func path(_ text: String) throws -> SharePath {
        guard !text.isEmpty else { throw Reply(501, "The command needs a path") }
        return try folder.resolving(text)
    }

    private static func quoted(_ path: SharePath) -> String {
        let quote = UInt8(ascii: "\"")
        let escaped = path.description.utf8.flatMap { $0 == quote ? [quote, quote] : [$0] }
        return String(decoding: [quote] + escaped + [quote], as: UTF8.self)
    }

    private func enter(_ path: SharePath) async throws -> Reply {
        folder = try await perform("CWD", .reads) { try await $0.existingEntry(at: path, isFolder: true).path }
        return Reply(250, "\(Self.quoted(folder)) is the current folder")
    }

    private func rename(to target: SharePath) async throws -> Reply {
        guard let source = renaming else { return Reply(503, "Send RNFR first") }
        try await perform("RNTO", .writes) { share in
            let (entry, existing) = (try await share.existingEntry(at: source), try await share.entry(at: target))
            // Only a file replaces a file: a folder in the way would be deleted with all that is in it.
            _ = try await share.move(entry, to: target, replaces: !entry.isFolder && existing?.isFolder == false)
        }
        return Reply(250, "Renamed")
    }

    private func listen(_ command: FTPCommand) async -> Reply {
        guard command.argument.uppercased() != "ALL" else { return Reply(200, "OK") }
        // An IPv4 client of a dual-stack socket has an address like ::ffff:192.0.2.1.
        let own = control.localAddress?.ip.split(separator: ":").last.map(String.init)
        let octets = (settings.publicAddress ?? own ?? "").split(separator: ".")
        guard command.verb == "EPSV" || octets.count == 4 else { return Reply(425, "Use EPSV with IPv6") }
        let port = PassivePort(for: control, settings)
        passive = port
        guard let number = await port.open() else {
            passive = nil
            return Reply(425, "All passive ports are in use. Try again later")
        }
        guard command.verb == "PASV" else { return Reply(229, "Entering Extended Passive Mode (|||\(number)|)") }
        return Reply(227, "Entering Passive Mode (\(octets.joined(separator: ",")),\(number >> 8),\(number & 0xFF))")
    }
}

extension Share {
    func file(at path: SharePath) async throws -> ShareEntry {
        let entry = try await existingEntry(at: path)
        guard !entry.isFolder else { throw ShareError(.conflict, "'\(path)' is a folder") }
        return entry
    }

    /// With the caller's interrupted upload, which may be all there is.
    func removeFile(at path: SharePath) async throws {
        if try await entry(at: path) == nil, try await abandonUpload(to: path) { return }
        try await remove(file(at: path))
        _ = try await abandonUpload(to: path)
    }

    /// Sets up APPE without REST, by which clients both resume an upload and extend a file.
    func prepareToAppend(to path: SharePath, _ options: inout ShareUpload.Options) async throws {
        let (file, interrupted) = (try await entry(at: path), try await interruptedSize(at: path))
        guard file == nil || interrupted == nil else {
            throw ShareError(.conflict, "An upload that replaces '\(path)' was interrupted. Send all of it again")
        }
        (options.offset, options.isResumable) = (file?.size ?? interrupted ?? 0, file == nil)
    }

    /// Clients ask for the size to learn where to resume an upload. An existing file comes first, because they also
    /// ask before a download, and then read no more than that.
    func resumableSize(at path: SharePath) async throws -> Int64 {
        if try await entry(at: path) == nil, let size = try await interruptedSize(at: path) { return size }
        return try await file(at: path).size
    }
}
