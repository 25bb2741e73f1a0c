import Shares

/// The header `If` (RFC 4918, section 10.4): it holds if all conditions of any one list do.
struct IfHeader {
    struct Condition {
        let isNegated: Bool
        let isEntityTag: Bool
        /// A lock token without its brackets, or an entity tag with its quotes.
        let text: String
    }

    struct List {
        /// The URL that the conditions are about; nil for that of the request.
        let resource: String?
        var conditions: [Condition] = []
    }

    /// Each list may cost a look-up.
    private static let listLimit = 100

    private(set) var lists: [List] = []

    /// The tokens that the client has submitted, whether or not the conditions hold.
    var lockTokens: [String] { lists.flatMap(\.conditions).filter { !$0.isEntityTag }.map(\.text) }

    init(_ field: String?) throws(ShareError) {
        guard var rest = field?[...].utf8 else { return }
        var resource: String?
        while Self.hasMore(&rest) {
            if let url = Self.take(&rest, from: "<", to: ">") { resource = url }
            guard Self.take(&rest, "("), lists.count < Self.listLimit else { throw Self.malformed }
            var list = List(resource: resource)
            while !Self.take(&rest, ")") { list.conditions.append(try Self.condition(&rest)) }
            guard !list.conditions.isEmpty else { throw Self.malformed }
            lists.append(list)
        }
    }

    private static let malformed = ShareError(
        .invalid,
        "The header 'If' is malformed. Send at most \(listLimit) lists like (<token> [\"etag\"])"
    )

    private static func condition(_ rest: inout Substring.UTF8View) throws(ShareError) -> Condition {
        let isNegated = take(&rest, "not")
        if let token = take(&rest, from: "<", to: ">") {
            return Condition(isNegated: isNegated, isEntityTag: false, text: token)
        }
        guard let tag = take(&rest, from: "[", to: "]") else { throw malformed }
        return Condition(isNegated: isNegated, isEntityTag: true, text: tag)
    }

    /// Skips white space, and the commas between several header fields.
    private static func hasMore(_ rest: inout Substring.UTF8View) -> Bool {
        rest = rest.drop { " \t,".utf8.contains($0) }
        return !rest.isEmpty
    }

    private static func take(_ rest: inout Substring.UTF8View, _ word: String) -> Bool {
        guard hasMore(&rest), String(decoding: rest.prefix(word.count), as: UTF8.self).lowercased() == word else {
            return false
        }
        rest = rest.dropFirst(word.count)
        return true
    }

    private static func take(_ rest: inout Substring.UTF8View, from opening: Unicode.Scalar, to closing: Unicode.Scalar)
        -> String?
    {
        guard hasMore(&rest), rest.first == UInt8(ascii: opening), let end = rest.firstIndex(of: UInt8(ascii: closing))
        else { return nil }
        defer { rest = rest[end...].dropFirst() }
        return String(decoding: rest[..<end].dropFirst(), as: UTF8.self)
    }
}
