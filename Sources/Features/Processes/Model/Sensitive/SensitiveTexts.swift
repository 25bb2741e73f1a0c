import JSON

/// Hidden values, to be found again in what a worker or an error repeats. One pass finds any number of them.
final class SensitiveTexts {
    /// Masking a shorter value would hit other text by chance, and so betray it. That is worse in data.
    static let shortestInMessages = 6
    static let shortestInData = 12
    /// A message that quotes this much of a value has cut it short.
    private static let headBytes = 32

    private var texts: Set<ArraySlice<UInt8>> = []
    /// By the first bytes; the longest comes first.
    private var lengths: [UInt64: [Int]] = [:]
    private var byHead: [ArraySlice<UInt8>: ArraySlice<UInt8>] = [:]

    var isEmpty: Bool { texts.isEmpty }

    /// Also as JSON writes it.
    func insert(_ text: String) {
        guard text.utf8.count >= Self.shortestInMessages else { return }
        for form in [Array(text.utf8), Array(JSONValue.string(text).serialized().dropFirst().dropLast())] {
            guard texts.insert(form[...]).inserted else { continue }
            let start = Self.start(of: form[...])
            if lengths[start]?.contains(form.count) != true {
                lengths[start] = (lengths[start, default: []] + [form.count]).sorted(by: >)
            }
            if form.count > Self.headBytes { byHead[form.prefix(Self.headBytes)] = form[...] }
        }
    }

    func masked(message: String) -> String {
        masked(message) { rest in
            found(at: rest).first?.count
                ?? byHead[rest.prefix(Self.headBytes)].map { zip($0, rest).prefix { $0 == $1 }.count }
        }
    }

    func masked(data: String) -> String {
        masked(data) { rest in (found(at: rest).first?.count).flatMap { $0 >= Self.shortestInData ? $0 : nil } }
    }

    /// Those that a value has in its texts and numbers, sorted.
    func occurring(in value: JSONValue) -> [String] {
        var (open, seen) = ([value], Set<ArraySlice<UInt8>>())
        while let value = open.popLast() {
            open += value.arrayValue ?? value.objectValue?.members.map(\.value) ?? []
            let bytes = Array((value.stringValue ?? value.numberValue?.text ?? "").utf8)
            for place in bytes.indices { seen.formUnion(found(at: bytes[place...])) }
        }
        return seen.map { String(decoding: $0, as: UTF8.self) }.sorted()
    }

    private static func start(of bytes: ArraySlice<UInt8>) -> UInt64 {
        bytes.prefix(shortestInMessages).reduce(0) { $0 << 8 | UInt64($1) }
    }

    private func found(at rest: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
        lengths[Self.start(of: rest)]?.map { rest.prefix($0) }.filter(texts.contains) ?? []
    }

    private func masked(_ text: String, length: (ArraySlice<UInt8>) -> Int?) -> String {
        guard !isEmpty, text.utf8.count >= Self.shortestInMessages else { return text }
        let bytes = Array(text.utf8)
        var (result, covered) = ([UInt8](), 0)
        for place in bytes.indices {
            guard lengths[Self.start(of: bytes[place...])] != nil, let count = length(bytes[place...]) else { continue }
            if place >= covered { result += bytes[covered..<place] + ValueMask.text.utf8 }
            covered = max(covered, place + count)
        }
        return covered == 0 ? text : String(decoding: result + bytes[covered...], as: UTF8.self)
    }
}
