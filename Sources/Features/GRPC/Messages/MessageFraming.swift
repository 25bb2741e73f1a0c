package import Protobuf

/// Finds the single message in the body of a request. Its prefix is a compression flag and a big-endian 32-bit length.
package struct MessageFraming: Sendable {
    package enum Fault: Error {
        case unsupportedCompression, tooLarge, notOneMessage
    }

    private static let prefixBytes = 5

    package private(set) var isCompressed = false
    /// As much of the message as has come. Room is not reserved from the prefix, which costs its sender nothing.
    package private(set) var bytes: [UInt8] = []
    private let limit: Int
    private let allowsCompression: Bool
    private var prefixCount = 0
    private var length = 0

    package init(limit: Int, allowsCompression: Bool) {
        self.limit = limit
        self.allowsCompression = allowsCompression
    }

    /// Refuses a message that is too large as soon as its prefix has come.
    package mutating func append(_ part: ArraySlice<UInt8>) throws(Fault) {
        var rest = part
        while self.prefixCount < Self.prefixBytes {
            guard let byte = rest.popFirst() else { return }
            if self.prefixCount == 0 {
                self.isCompressed = byte != 0
            } else {
                self.length = self.length << 8 | Int(byte)
            }
            self.prefixCount += 1
        }
        guard !self.isCompressed || self.allowsCompression else { throw .unsupportedCompression }
        guard self.length <= self.limit else { throw .tooLarge }
        guard rest.count <= self.length - self.bytes.count else { throw .notOneMessage }
        self.bytes.append(contentsOf: rest)
    }

    package var isComplete: Bool { self.prefixCount == Self.prefixBytes && self.bytes.count == self.length }

    /// Adds a message to the body of a response, uncompressed.
    package static func write(_ message: some ProtobufMessage, to body: inout [UInt8]) {
        let bytes = message.serialized()
        if body.isEmpty { body.reserveCapacity(Self.prefixBytes + bytes.count) }
        body.append(0)
        withUnsafeBytes(of: UInt32(bytes.count).bigEndian) { body.append(contentsOf: $0) }
        body.append(contentsOf: bytes)
    }
}
