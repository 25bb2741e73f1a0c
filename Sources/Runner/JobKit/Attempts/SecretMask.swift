import CJobs
import Foundation
package import JSON
import ProcessKit

/// Puts `***` where secrets stand. It guards against accidents: a job that wants to show a secret can disguise it.
package struct SecretMask: Sendable {
    private static let stars = Array("***".utf8)
    private static let shortest = 4

    private var secrets: [[UInt8]] = []
    /// Those of them that are hidden in data too. A user's name, for one, may well be part of a result.
    private var credentials: [[UInt8]] = []
    /// The end of a stream so far, where a secret may have begun.
    private var held: [UInt8] = []
    /// How many of these bytes belong to a secret whose stars are out.
    private var covered = 0

    /// Also each of its lines, and the forms that it has in JSON, in an address and in base 64.
    mutating func add(_ secret: String, inData: Bool = true) {
        let bytes = Array(secret.utf8)
        let forms =
            [bytes, Array(JSONValue.string(secret).serialized().dropFirst().dropLast())]
            + [secret.percentEncoded, Data(bytes).base64EncodedString()].map { Array($0.utf8) }
            + bytes.split { $0 == 10 || $0 == 13 }.map { Array($0) }
        for form in forms where form.count >= Self.shortest {
            if !secrets.contains(form) { secrets.append(form) }
            if inData, !credentials.contains(form) { credentials.append(form) }
        }
    }

    /// The mask for data, which hides only credentials.
    package var forData: SecretMask {
        var mask = SecretMask()
        mask.secrets = credentials
        return mask
    }

    /// The next part of a stream, as far as it is known to be no beginning of a secret.
    package mutating func pass(_ chunk: [UInt8], isLast: Bool = false) -> [UInt8] {
        guard !secrets.isEmpty else { return chunk }
        let bytes = held + chunk
        let end = isLast ? bytes.count : secrets.map { Self.openStart(of: $0, in: bytes) }.min() ?? bytes.count
        var (output, position) = ([UInt8](), covered)
        for range in secrets.flatMap({ Self.ranges(of: $0, in: bytes) }).sorted(by: { $0.lowerBound < $1.lowerBound })
        where range.lowerBound < end {
            if range.lowerBound >= position { output += bytes[position..<range.lowerBound] + Self.stars }
            position = max(position, range.upperBound)
        }
        if position < end { output += bytes[position..<end] }
        (held, covered) = (Array(bytes[end...]), max(0, position - end))
        return output
    }

    package func masked(_ text: String) -> String {
        guard !secrets.isEmpty else { return text }
        var mask = self
        return String(decoding: mask.pass(Array(text.utf8), isLast: true), as: UTF8.self)
    }

    /// Masks data, such as a result.
    package func masked(_ value: JSONValue) -> JSONValue { credentials.isEmpty ? value : forData.maskedAll(value) }

    private func maskedAll(_ value: JSONValue) -> JSONValue {
        switch value {
        case .null, .bool: return value
        case .string(let text): return .string(masked(text))
        case .number(let number): return masked(number.text) == number.text ? value : .string(masked(number.text))
        case .array(let items): return .array(items.map(maskedAll))
        case .object(let object):
            var result = JSONObject()
            for member in object.members { result.set(masked(member.key), maskedAll(member.value)) }
            return .object(result)
        }
    }

    private static func ranges(of secret: [UInt8], in bytes: [UInt8]) -> [Range<Int>] {
        bytes.withUnsafeBytes { buffer in
            var (found, start) = ([Range<Int>](), 0)
            while let base = buffer.baseAddress, start < buffer.count {
                let offset = cjobs_find(base + start, buffer.count - start, secret, secret.count)
                guard offset >= 0 else { break }
                found.append(start + offset..<start + offset + secret.count)
                start += offset + 1
            }
            return found
        }
    }

    /// From where on the bytes are a beginning of the secret; their end if they are none.
    private static func openStart(of secret: [UInt8], in bytes: [UInt8]) -> Int {
        let starts = max(0, bytes.count - secret.count + 1)..<bytes.count
        return starts.first { bytes[$0] == secret[0] && secret.starts(with: bytes[$0...]) } ?? bytes.count
    }
}
