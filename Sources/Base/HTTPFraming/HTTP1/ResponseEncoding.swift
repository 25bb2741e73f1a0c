package import Basics

/// The bytes of HTTP/1 responses.
package enum ResponseEncoding {
    package static let lastChunk = Array("0\r\n\r\n".utf8)

    /// The status line and headers, followed by `body`.
    package static func message(
        status: Int,
        headers: HeaderList,
        version: RequestHead.Version = .http11,
        body: [UInt8] = []
    ) -> [UInt8] {
        var text = version == .http10 ? "HTTP/1.0 " : "HTTP/1.1 "
        text.reserveCapacity(320)
        text += String(status)
        text += " "
        text += StatusCode.reason(for: status)
        for (name, value) in headers {
            text += "\r\n"
            text += name
            text += ": "
            text += value
        }
        text += "\r\n\r\n"
        var bytes: [UInt8] = []
        bytes.reserveCapacity(text.utf8.count + body.count)
        text.withUTF8 { bytes.append(contentsOf: $0) }
        bytes += body
        return bytes
    }

    /// Nothing for no bytes, because an empty chunk ends the body.
    package static func chunk(_ bytes: [UInt8]) -> [UInt8] {
        guard !bytes.isEmpty else { return [] }
        var chunk = Array("\(String(bytes.count, radix: 16))\r\n".utf8)
        chunk.reserveCapacity(chunk.count + bytes.count + 2)
        chunk += bytes
        chunk += "\r\n".utf8
        return chunk
    }
}
