import CJobs
import Foundation
package import JSON
import ProcessKit

/// Puts `***` where secrets stand. It guards against accidents: a job that wants to show a secret can disguise it.
///
/// Logs and messages lose every occurrence. Data loses only those that cannot be a coincidence, since the password
/// `postgres` must not change the rows that mention the product.
package struct SecretMask: Sendable {
    private static let stars = Array("***".utf8)
    private static let shortest = 4
    /// How the names of fields with credentials end.
    private static let labels = [
        "password", "passwd", "pwd", "secret", "token", "apikey", "api_key", "-key", "authorization", "bearer",
    ]

    private var secrets: [[UInt8]] = []
    /// Those of them that are hidden in data: anywhere, or only where they are labelled as credentials.
    private var distinctive: [[UInt8]] = []
    private var ordinary: [[UInt8]] = []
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
            guard inData, !ordinary.contains(form), !distinctive.contains(form) else { continue }
            if Self.isOrdinary(form) { ordinary.append(form) } else { distinctive.append(form) }
        }
    }

    /// Whether data may have it by chance: it is short, or one word or number.
    private static func isOrdinary(_ form: [UInt8]) -> Bool {
        let text = String(decoding: form, as: UTF8.self)
        let isWord =
            text.allSatisfy(\.isLetter)
            && (text.dropFirst().allSatisfy(\.isLowercase) || text.allSatisfy(\.isUppercase))
        return form.count < 8 || form.count < 16 && (isWord || text.allSatisfy(\.isNumber))
    }

    /// The mask for only what no data has by chance.
    package var forData: SecretMask {
        var mask = SecretMask()
        mask.secrets = distinctive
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
    ///
    /// - Parameter name: of the field that has the value.
    package func masked(_ value: JSONValue, named name: String = "") -> JSONValue {
        guard !distinctive.isEmpty || !ordinary.isEmpty else { return value }
        switch value {
        case .null, .bool: return value
        case .string(let text): return .string(masked(data: text, named: name))
        case .number(let number):
            let text = masked(data: number.text, named: name)
            return text == number.text ? value : .string(text)
        case .array(let items): return .array(items.map { masked($0, named: name) })
        case .object(let object):
            var result = JSONObject()
            for member in object.members {
                result.set(forData.masked(member.key), masked(member.value, named: member.key))
            }
            return .object(result)
        }
    }

    private func masked(data text: String, named name: String) -> String {
        let text = forData.masked(text)
        guard !ordinary.isEmpty else { return text }
        func isInWord(_ byte: UInt8) -> Bool {
            byte > 127 || (48...57).contains(byte) || (97...122).contains(byte | 32)
        }
        let bytes = Array(text.utf8)
        var (output, position) = ([UInt8](), 0)
        for range in ordinary.flatMap({ Self.ranges(of: $0, in: bytes) }).sorted(by: { $0.lowerBound < $1.lowerBound })
        where range.lowerBound >= position && bytes[range.upperBound...].first.map(isInWord) != true {
            let before = range.lowerBound == 0 ? Array("\(name)=".utf8) : Array(bytes[..<range.lowerBound].suffix(32))
            guard Self.endsInLabel(before) else { continue }
            output += bytes[position..<range.lowerBound] + Self.stars
            position = range.upperBound
        }
        return String(decoding: output + bytes[position...], as: UTF8.self)
    }

    /// Like `password=`, `"token": "` or `Bearer `.
    private static func endsInLabel(_ bytes: [UInt8]) -> Bool {
        let gap = bytes.reversed().prefix { " =:\"'".utf8.contains($0) }
        let name = String(decoding: bytes.dropLast(gap.count), as: UTF8.self).lowercased()
        guard gap.contains(where: { "=:".utf8.contains($0) }) else { return !gap.isEmpty && name.hasSuffix("bearer") }
        return ["?key", "&key"].contains { name.hasSuffix($0) } || labels.contains { name.hasSuffix($0) }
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
