import Basics

/// The bytes of a mail, or of a part of one. Attachments are read only while they are sent.
///
/// No line begins with a dot, so SMTP can carry the bytes as they are.
struct MailContent {
    private enum Segment {
        case bytes([UInt8])
        case base64(OutgoingMail.Attachment)
    }

    /// So many bytes make one line of Base64.
    private static let lineBytes = 57
    private static let pieceBytes = lineBytes << 12

    private var segments: [Segment]

    /// Headers and boundaries.
    init(_ text: String) { segments = [.bytes(Array(text.utf8))] }

    init(base64 attachment: OutgoingMail.Attachment) { segments = [.base64(attachment)] }

    /// Line ends become CRLF. It ends with one, which is a soft break unless the text has it.
    init(quotedPrintable text: String) {
        let (input, digits) = (Array(text.utf8), Array("0123456789ABCDEF".utf8))
        var (output, width) = ([UInt8](), 0)
        for (index, byte) in input.enumerated() {
            let next = index + 1 < input.count ? input[index + 1] : 10
            if byte == 13, next == 10 { continue }
            if byte == 10 || width > 72 {
                output += byte == 10 ? [13, 10] : [61, 13, 10]
                width = 0
                if byte == 10 { continue }
            }
            let isLiteral =
                byte == 32
                ? next != 10 && next != 13 : byte > 32 && byte < 127 && byte != 61 && (byte != 46 || width > 0)
            if isLiteral {
                output.append(byte)
            } else {
                output += [61, digits[Int(byte >> 4)], digits[Int(byte & 15)]]
            }
            width += isLiteral ? 1 : 3
        }
        segments = [.bytes(width > 0 ? output + [61, 13, 10] : output)]
    }

    static func + (left: MailContent, right: MailContent) -> MailContent {
        var sum = left
        sum.segments += right.segments
        return sum
    }

    var size: Int {
        segments.reduce(0) { sum, segment in
            switch segment {
            case .bytes(let bytes): return sum + bytes.count
            case .base64(let file):
                let lines = (file.size + Self.lineBytes - 1) / Self.lineBytes
                return sum + (file.size + 2) / 3 * 4 + 2 * lines
            }
        }
    }

    /// Hands over all bytes, in pieces of bounded size.
    func write(_ take: ([UInt8]) throws -> Void) throws {
        var waiting: [UInt8] = []
        for segment in segments {
            switch segment {
            case .bytes(let bytes): waiting += bytes
            case .base64(let file):
                for start in stride(from: 0, to: file.size, by: Self.pieceBytes) {
                    var piece: [UInt8] = []
                    let count = min(Self.pieceBytes, file.size - start)
                    while piece.count < count { piece += try file.read(start + piece.count, count - piece.count) }
                    waiting += Self.lines(piece)
                    if waiting.count >= Self.pieceBytes { try take(exchange(&waiting, with: [])) }
                }
            }
        }
        try take(waiting)
    }

    private static func lines(_ bytes: [UInt8]) -> [UInt8] {
        let text = Array(Base64.encode(bytes).utf8)
        var lines: [UInt8] = []
        for start in stride(from: 0, to: text.count, by: lineBytes / 3 * 4) {
            lines += text[start...].prefix(lineBytes / 3 * 4)
            lines += "\r\n".utf8
        }
        return lines
    }
}
