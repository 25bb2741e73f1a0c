import JobKit

struct FTPSClient: CurlClient {
    let session: CurlSession
    let context: JobContext

    func url(of path: RemotePath) -> String { server.origin + (path.isAbsolute ? "//" : "/") + path.encoded }

    func checkStatus(_ purpose: String) {}

    func list(_ folder: RemotePath) throws -> [RemoteFile] {
        var request = CurlSession.Request(url: url(of: folder.child("")), method: "MLSD")
        let purpose = "list \(quoted(folder.text))"
        do {
            do {
                return try Listing.machine(session.listing(request, to: purpose))
            } catch let failure as JobFailure where failure.code == "FILE" && [500, 502].contains(session.status) {
                // vsftpd and IIS have no MLSD.
                request.method = nil
                let listing = try session.listing(request, to: purpose)
                if listing.isEmpty || Listing.isOnly(folder.name, listing) { try checkReadable(folder, purpose) }
                return try Listing.long(listing)
            }
        } catch let failure as JobFailure where failure.code == "FILE" && [501, 550].contains(session.status) {
            throw JobFailure("NOT_FOUND", failure.text)
        }
    }

    /// If vsftpd cannot open a folder, it lists what the parent has of that name: nothing, or the folder itself.
    private func checkReadable(_ folder: RemotePath, _ purpose: String) throws {
        let request = CurlSession.Request(url: url(of: folder.child("")), method: "LIST -a")
        guard !folder.names.isEmpty, let all = try? session.listing(request, to: purpose) else { return }
        guard !Listing.isOnly(folder.name, all) else {
            throw session.failure("FILE", purpose, "it is not a folder that the account may read")
        }
        // In a folder that it can open it finds `.` and `..`, which saves the login below.
        guard all.isEmpty else { return }
        // Entering the folder would change what relative paths mean in this connection.
        let other = try CurlSession(server, context)
        do {
            try other.send(
                .init(url: server.origin + "/", commands: ["CWD \(folder.onServer)"], hasContent: false),
                to: purpose
            )
        } catch {
            // Any other failure says nothing about the folder: a server may allow only one connection.
            if other.status == 550 { throw session.failure("NOT_FOUND", purpose, "there is no such folder") }
        }
    }

    func file(at path: RemotePath) throws -> RemoteFile? {
        do {
            let found = try session.send(.init(url: url(of: path), hasContent: false), to: "read \(quoted(path.text))")
            return RemoteFile(name: path.name, size: found.size, modified: found.modified)
        } catch let failure as JobFailure where failure.code == "NOT_FOUND" {
            return nil
        }
    }

    func makeFolder(_ folder: RemotePath) throws {
        guard !folder.isBase else { return }
        try run(folder.lineage.map { "*MKD \($0.onServer)" }, to: "create \(quoted(folder.text))")
    }

    func rename(_ path: RemotePath, to target: RemotePath, replacing: Bool) throws {
        try run(["RNFR \(path.onServer)", "RNTO \(target.onServer)"], to: "write \(quoted(target.text))")
    }

    func delete(_ path: RemotePath) throws { try run(["DELE \(path.onServer)"], to: "delete \(quoted(path.text))") }

    private func run(_ commands: [String], to purpose: String) throws {
        try session.send(.init(url: server.origin + "/", commands: commands, hasContent: false), to: purpose)
    }
}
