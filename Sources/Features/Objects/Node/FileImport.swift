import Basics
import CommandLineClient
package import Gateway
import Glibc
import HTTPAPI
package import Objects
import ProcessKit
import StateMachine

/// Stores files and bytes of the node's own machine as objects.
package struct FileImport: Sendable {
    private let blobs: any BlobGateway
    private let commands: any CommandGateway

    package init(blobs: any BlobGateway, commands: any CommandGateway) {
        self.blobs = blobs
        self.commands = commands
    }

    /// Storing the same content under a name again gives the same version.
    ///
    /// - Returns: the path by which jobs read that version.
    package func store(_ descriptor: Int32, size: Int64, as name: ObjectName) async throws -> String {
        try await storeContent(of: FileBytes(descriptor), size: size, as: name)
    }

    package func store(bytes: [UInt8], as name: ObjectName) async throws -> String {
        try await storeContent(of: BytesSource(bytes), size: Int64(bytes.count), as: name)
    }

    private func storeContent(of source: some ByteSource, size: Int64, as name: ObjectName) async throws -> String {
        guard size <= ObjectLimits.objectBytes else {
            throw SystemFailure(
                "\(name.quoted) is larger than the \(ObjectLimits.objectBytes >> 30) GiB that an object may have"
            )
        }
        let memory = try blobs.reserveMemory(size: size)
        var upload: (any BlobUpload)?
        var isCommitted = false
        defer { withExtendedLifetime(memory) { upload?.end(isCommitted: isCommitted) } }
        let type = ObjectTransfer.contentType(ofFile: name.name)
        var command = try await StoreObject(
            reading: source,
            size: size,
            contentType: type,
            isStrict: false
        ) {
            let begun = try await blobs.beginUpload(size: size)
            upload = begun
            return begun
        }
        guard command.draft.size == size else { throw SystemFailure("\(name.quoted) has changed while it was read") }
        command.draft.name = name
        command.draft.writeID = command.draft.contentHash
        let answer = try Call.answer(
            await commands.submit(Command(command), options: RequestOptions()),
            StoreObject.name
        )
        guard let stored = answer.as(StoredVersion.self) else { throw Call.unexpectedAnswer(StoreObject.name) }
        isCommitted = true
        stored.complete(&command.draft)
        return "object://\(name.collection)/\(name.name)?version=\(command.draft.version)&key=\(command.draft.key)"
    }
}

package final class BytesSource: ByteSource {
    private var rest: ArraySlice<UInt8>

    package init(_ bytes: [UInt8]) { self.rest = bytes[...] }

    package func read(_ count: Int, into take: (UnsafeRawBufferPointer) -> Void) async throws {
        self.rest.prefix(count).withUnsafeBytes(take)
        self.rest = self.rest.dropFirst(count)
    }
}

private final class FileBytes: ByteSource {
    private let descriptor: Int32

    init(_ descriptor: Int32) { self.descriptor = descriptor }

    func read(_ count: Int, into take: (UnsafeRawBufferPointer) -> Void) async throws {
        var left = count
        while left > 0 {
            let piece = try await onOwnThread { [descriptor, left] in
                try [UInt8](unsafeUninitializedCapacity: left) { space, filled in
                    let result = Glibc.read(descriptor, space.baseAddress, left)
                    guard result >= 0 else { throw SystemFailure.system("read the file") }
                    filled = result
                }
            }
            guard !piece.isEmpty else { return }
            piece.withUnsafeBytes(take)
            left -= piece.count
        }
    }
}
