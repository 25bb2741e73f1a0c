import Glibc
import JSON

/// Finds the members in the data of Thalweg's own events, which is a valid object without white space between them.
///
/// `JSONScanner` would check the data again and allocate each name, for every event of the cluster.
struct DataMembers {
    typealias Bytes = UnsafeBufferPointer<UInt8>

    private var members: [(name: Range<Int>, value: Range<Int>)] = []

    mutating func clear() { members.removeAll(keepingCapacity: true) }

    mutating func scan(_ data: Bytes) {
        clear()
        var place = 1
        while place < data.count, data[place] == UInt8(ascii: "\"") {
            let nameEnd = Self.closingQuote(data, after: place)
            var (end, depth) = (nameEnd + 2, 0)
            value: while end < data.count {
                switch data[end] {
                case UInt8(ascii: "\""): end = Self.closingQuote(data, after: end)
                case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
                case UInt8(ascii: "}") where depth == 0, UInt8(ascii: ",") where depth == 0: break value
                case UInt8(ascii: "}"), UInt8(ascii: "]"): depth -= 1
                default: break
                }
                end += 1
            }
            guard end < data.count else { return }
            members.append((place + 1..<nameEnd, nameEnd + 2..<end))
            place = end + 1
        }
    }

    private static func closingQuote(_ data: Bytes, after start: Int) -> Int {
        var place = start + 1
        while place < data.count, data[place] != UInt8(ascii: "\"") {
            place += data[place] == UInt8(ascii: "\\") ? 2 : 1
        }
        return place
    }

    /// Where a member's JSON is.
    func range(_ name: StaticString, in data: Bytes) -> Range<Int>? {
        guard let base = data.baseAddress else { return nil }
        let length = name.utf8CodeUnitCount
        return members.first {
            $0.name.count == length && memcmp(base + $0.name.lowerBound, name.utf8Start, length) == 0
        }?
        .value
    }

    func json(_ name: StaticString, in data: Bytes) -> Bytes? {
        range(name, in: data).map { Bytes(rebasing: data[$0]) }
    }

    func isTrue(_ name: StaticString, in data: Bytes) -> Bool { json(name, in: data)?.first == UInt8(ascii: "t") }

    /// A whole number, or a key in quotes. The private version of a changed instance is negative.
    func integer(_ name: StaticString, in data: Bytes) -> Int64? {
        guard let json = json(name, in: data) else { return nil }
        let isNegative = json.first == UInt8(ascii: "-")
        var value: Int64 = 0
        for byte in json.dropFirst(isNegative ? 1 : 0) where byte != UInt8(ascii: "\"") {
            guard byte &- 0x30 < 10 else { return nil }
            value = value &* 10 &+ Int64(byte - 0x30)
        }
        return isNegative ? 0 &- value : value
    }

    /// Gives `body` a text's bytes, or nil if the member is no text.
    func withText<Result>(_ name: StaticString, in data: Bytes, _ body: (Bytes?) -> Result) -> Result {
        guard let json = json(name, in: data), json.count >= 2, json[0] == UInt8(ascii: "\"") else { return body(nil) }
        guard json.contains(UInt8(ascii: "\\")) else { return body(Bytes(rebasing: json[1..<json.count - 1])) }
        guard var text = (try? JSONParser.parse(json))?.stringValue else { return body(nil) }
        return text.withUTF8(body)
    }
}
