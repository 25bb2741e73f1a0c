import Basics
import BuiltInJobs
import Glibc
import JSON
import JobKit
package import JobSchema
import ProcessKit

/// The files of a plug-in, checked against its manifest. Everything here blocks.
package struct PluginPackage: Sendable {
    package static let signatureName = "plugin.sig"
    /// Of a zip file, and of all files together.
    package static let byteLimit = 128 << 20
    package static let fileLimit = 10_000

    package let manifest: PluginManifest
    /// By relative path.
    package let files: [String: [UInt8]]
    /// The SHA-256 hash of all names and contents. It does not depend on how they were packed.
    package let digest: String
    /// Of all files but the manifest and the signature.
    private let hashes: [String: String]

    package init(files: [String: [UInt8]]) throws {
        for name in files.keys { try PackageFiles.check(name, among: files) }
        guard let bytes = files[PluginManifest.fileName] else {
            throw PluginError("There is no \(PluginManifest.fileName). Put it at the top of the folder or zip file")
        }
        do {
            manifest = try PluginManifest(TextFile.utf8(bytes, named: PluginManifest.fileName))
        } catch let failure as TextFile.Failure {
            throw PluginError(failure.description)
        }
        var hashes = files.mapValues { Digest.hexadecimal(Digest.of($0)) }
        let listing = hashes.map { "\($0.value)  \($0.key)\n" }.sorted().joined()
        digest = Digest.hexadecimal(Digest.of(Array(listing.utf8)))
        (hashes[PluginManifest.fileName], hashes[Self.signatureName]) = (nil, nil)
        (self.files, self.hashes) = (files, hashes)
        try checkHashes()
        try checkNames()
    }

    /// Reads a folder or a zip file.
    package init(path: String) throws { try self.init(files: PackageFiles.read(path: path)) }

    package init(zip: [UInt8]) throws { try self.init(files: PackageFiles.read(zip: zip)) }

    /// Reads a stored package, which must still be what was approved.
    package init(zip: [UInt8], digest: String) throws {
        let advice = "Install the plug-in again"
        do { try self.init(zip: zip) } catch let error as PluginError {
            throw PluginError("The stored package was altered after it was installed (\(error)). \(advice)")
        }
        guard self.digest == digest else {
            throw PluginError("The stored package was altered after it was installed. \(advice)")
        }
    }

    private func checkHashes() throws {
        guard let listed = manifest.files, listed != hashes,
            let name = Set(listed.keys).union(hashes.keys).sorted().first(where: { listed[$0] != hashes[$0] })
        else { return }
        let fault = hashes[name] == nil ? "is missing" : listed[name] == nil ? "was added" : "was altered"
        throw PluginError(
            "The file \(quoted(name)) \(fault): it does not match 'files' in \(PluginManifest.fileName). "
                + "Get the original package, or remove 'files' and pack it again"
        )
    }

    private func checkNames() throws {
        guard !BuiltInJobs.declarations.contains(where: { $0.name == manifest.id }) else {
            throw PluginError("The id '\(manifest.id)' is the name of a built-in job. Choose another")
        }
        let program = manifest.command.prefix(1).filter { $0.contains("/") && !$0.hasPrefix("/") }
        for path in program + manifest.pages.compactMap({ $0.json["path"]?.stringValue })
        where files[AllowedFolders.names(in: path).joined(separator: "/")] == nil {
            throw PluginError("\(PluginManifest.fileName) names the file \(quoted(path)), which is missing. Add it")
        }
    }

    /// The same package with the hashes of its files in the manifest, and signed if there is a key.
    package func sealed(signingKeyPEM: String?) throws -> PluginPackage {
        var (json, listed, files) = (manifest.json, JSONObject(), files)
        for (name, hash) in hashes.sorted(by: { $0.key < $1.key }) { listed.set(name, .string(hash)) }
        json.set("files", .object(listed))
        let bytes = JSONValue.object(json).serializedPretty() + [10]
        files[PluginManifest.fileName] = bytes
        files[Self.signatureName] = try signingKeyPEM.map { try Publisher.signature(of: bytes, keyPEM: $0) }
        return try PluginPackage(files: files)
    }

    package func zipped() throws -> [UInt8] {
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        let place = try AllowedFolders([folder]).locate("package.zip")
        let draft = try FileDraft(for: place, Attempt(jobKey: "0", number: 1, idempotencyKey: "", leaseEnd: .max))
        let archive = try Archive(writing: draft, as: .zip)
        for (name, bytes) in files.sorted(by: { $0.key < $1.key }) {
            // 1 January 2000, so that the same files give the same archive.
            try archive.begin(name, size: bytes.count, modified: 946_728_000)
            if !bytes.isEmpty { try archive.write(bytes) }
        }
        try archive.finish()
        try draft.commit(overwrites: true)
        return try Files.read(place.path)
    }

    /// Every file may be executed, because zip files from Windows have no modes.
    func unpack(into folder: String) throws {
        for (name, bytes) in files {
            try Files.makeFolder(([folder] + AllowedFolders.names(in: name).dropLast()).joined(separator: "/"))
            try Files.write(bytes, to: "\(folder)/\(name)")
            chmod("\(folder)/\(name)", 0o555)
        }
    }
}
