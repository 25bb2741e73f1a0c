/// Writes a `multipart/form-data` body (RFC 7578). The caller chooses a boundary that occurs in no part.
package struct MultipartWriter {
    /// How quotation marks in names are written.
    package enum Quoting {
        /// As browsers do, and control characters too. Servers do not always decode it.
        case percent
        /// As MIME does. Names must have no control characters.
        case backslash
    }

    private let boundary: String
    private let quoting: Quoting
    private var bytes: [UInt8] = []
    private var isEmpty = true

    package init(boundary: String, quoting: Quoting = .percent) { (self.boundary, self.quoting) = (boundary, quoting) }

    package var contentType: String { "multipart/form-data; boundary=\(boundary)" }

    /// To stream a part's content, add it without any, and send the content after what `take` returns.
    package mutating func add(_ name: String, filename: String? = nil, type: String? = nil, _ content: [UInt8] = []) {
        addBoundary()
        bytes += "\r\nContent-Disposition: form-data; name=\(quoted(name))".utf8
        if let filename { bytes += "; filename=\(quoted(filename))".utf8 }
        if let type { bytes += "\r\nContent-Type: \(type)".utf8 }
        bytes += "\r\n\r\n".utf8
        bytes += content
    }

    /// Removes and returns what has been written.
    package mutating func take() -> [UInt8] { exchange(&bytes, with: []) }

    /// The rest of the body.
    package mutating func finish() -> [UInt8] {
        addBoundary()
        bytes += "--\r\n".utf8
        return take()
    }

    private mutating func addBoundary() {
        bytes += "\(isEmpty ? "" : "\r\n")--\(boundary)".utf8
        isEmpty = false
    }

    private func quoted(_ name: String) -> String {
        let pieces = name.unicodeScalars.map { scalar -> String in
            switch (quoting, scalar) {
            case (.backslash, "\""), (.backslash, "\\"): "\\\(scalar)"
            case (.percent, "\""), (.percent, "\0"..<" "): PercentEncoding.escape(UInt8(scalar.value))
            default: String(scalar)
            }
        }
        return "\"\(pieces.joined())\""
    }
}
