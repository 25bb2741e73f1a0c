import Authentication
import Basics
import Gateway
import HTTPAPI
import JSON
import Objects
import StateMachine

extension StoreObject {
    /// Reads content to its end. Small content goes into the command, and large content to the upload.
    ///
    /// - Parameters:
    ///   - size: the most that may come, if that is known.
    ///   - isStrict: whether what is called JSON and is none is refused; otherwise it is kept as bytes.
    init(
        reading source: any ByteSource,
        size: Int64?,
        contentType: String,
        isStrict: Bool,
        upload: () async throws -> any BlobUpload
    ) async throws {
        self.init(.blank)
        draft.contentType = contentType
        draft.secret = SecretHash.randomText(bytes: 16)
        let isJSON = Call.isJSON(contentType)
        var bytes: [UInt8] = []
        try await source.fill(&bytes, to: (isJSON ? ObjectLimits.valueBytes : ObjectLimits.inlineBytes) + 1)
        if isJSON, bytes.count <= ObjectLimits.valueBytes {
            do {
                try JSONScanner.validate(bytes)
                // A byte order mark cannot be embedded in a response.
                if bytes.first != 0xEF { draft.value = String(validating: bytes, as: UTF8.self) }
            } catch {
                if isStrict { throw RequestObject.malformed(error) }
            }
        }
        if draft.value == nil, bytes.count <= ObjectLimits.inlineBytes { draft.encoded = Base64.encode(bytes) }
        if draft.isBlob {
            try await store(source, after: bytes, announced: size, in: upload())
        } else {
            draft.size = Int64(bytes.count)
            draft.contentHash = ChunkName(of: bytes).description
        }
    }

    private mutating func store(
        _ source: any ByteSource,
        after beginning: [UInt8],
        announced: Int64?,
        in upload: any BlobUpload
    ) async throws {
        var rest = beginning
        var size: Int64 = 0
        let chunks = try await Problem.ofBlobs {
            try await upload.write {
                let chunk = upload.makeBuffer(for: max(Int(announced ?? .max), rest.count))
                exchange(&rest, with: []).withUnsafeBytes(chunk.append)
                try await source.read(chunk.room, into: chunk.append)
                size += Int64(chunk.count)
                guard size <= min(announced ?? .max, ObjectLimits.objectBytes) else { throw ObjectIntake.tooLarge }
                return chunk.count == 0 ? nil : chunk
            }
        }
        draft.size = size
        draft.contentHash = ChunkName.contentHash(of: chunks)
        self.upload = upload.key
        blob.grace = upload.grace
        blob.chunks = ChunkName.joined(chunks)
    }
}
