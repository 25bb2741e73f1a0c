import CJobs
import Glibc

/// Turns a stream of text from one encoding into another, by the system's iconv. Nothing is replaced or dropped.
package final class TextConverter {
    private static let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]

    private let converter: iconv_t
    private let encoding: String
    private let isReading: Bool
    /// The beginning of a character whose rest has yet to come.
    private var held: [UInt8] = []
    private var position = 0
    private var isAtStart = true

    /// - Parameter isReading: whether it converts to UTF-8, or from it.
    package init(_ name: String?, isReading: Bool) throws {
        let encoding = name ?? "UTF-8"
        let isName = !encoding.isEmpty && encoding.allSatisfy { $0.isLetter || $0.isNumber || "-_.".contains($0) }
        guard isName, let converter = isReading ? iconv_open("UTF-8", encoding) : iconv_open(encoding, "UTF-8"),
            Int(bitPattern: converter) != -1
        else { throw JobFailure.unsupported("The encoding \(quoted(encoding)) is not supported; see 'iconv -l'") }
        (self.converter, self.encoding, self.isReading) = (converter, encoding, isReading)
    }

    deinit { iconv_close(converter) }

    package func convert(_ piece: [UInt8], isLast: Bool = false) throws -> [UInt8] {
        var input = held + piece
        var output = [UInt8](repeating: 0, count: 4 * input.count + 16)
        var (inputLeft, outputLeft, error) = (input.count, output.count, Int32(0))
        input.withUnsafeMutableBytes { input in
            output.withUnsafeMutableBytes { output in
                var source = input.baseAddress?.assumingMemoryBound(to: CChar.self)
                var target = output.baseAddress?.assumingMemoryBound(to: CChar.self)
                if inputLeft > 0, iconv(converter, &source, &inputLeft, &target, &outputLeft) < 0 { error = errno }
                // Encodings with shift states end in their first one.
                if isLast { iconv(converter, nil, nil, &target, &outputLeft) }
            }
        }
        position += input.count - inputLeft
        guard error == 0 || error == EINVAL && !isLast else {
            throw JobFailure.badContent(
                isReading
                    ? "Byte \(position + 1) is not valid in \(encoding). Set the right 'encoding'"
                    : "The text has a character that \(encoding) cannot hold. Use another 'encoding'"
            )
        }
        held = Array(input[(input.count - inputLeft)...])
        output.removeLast(outputLeft)
        if isReading, !output.isEmpty, exchange(&isAtStart, with: false), output.starts(with: Self.byteOrderMark) {
            output.removeFirst(Self.byteOrderMark.count)
        }
        return output
    }
}
