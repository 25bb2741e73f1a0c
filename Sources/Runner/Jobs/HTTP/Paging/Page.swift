import Basics
import JSON
import JobKit
import Rows

/// One response of a paged list.
struct Page {
    /// Counts from 1, whatever the server calls it.
    let number: Int
    let body: JSONValue
    let headers: HeaderList
    let items: [JSONValue]
    let hasList: Bool
    let isXML: Bool
    /// How deep the members that describe the list may lie.
    private let depth: Int

    /// - Parameters:
    ///   - path: that of the items.
    ///   - isPathKnown: whether an earlier page had a list there.
    init(_ number: Int, _ bytes: [UInt8], headers: HeaderList, items path: String, isPathKnown: Bool) throws {
        let problem = "Page \(number) is not JSON with a list at \(quoted(path))"
        isXML = XMLValue.isLikely(bytes)
        let body: JSONValue
        do { body = try isXML ? XMLValue.read(bytes) : JSONParser.parse(bytes) } catch {
            throw JobFailure.badAnswer(problem + ((error as? JobFailure).map { ". \($0.text)" } ?? ""))
        }
        var list = body.value(atDottedPath: path) ?? .null
        if isXML, path.isEmpty {
            throw JobFailure.badAnswer("Page \(number) is XML. Set 'paging.items' to an item's path, like orders.order")
        }
        if isXML, list.arrayValue == nil, !list.isNull, list != .string("") { list = .array([list]) }
        self.number = number
        self.body = isXML ? Self.withoutEmptyTexts(body) : body
        self.headers = headers
        items = list.arrayValue ?? []
        hasList = list.arrayValue != nil
        depth = max(3, path.split(separator: ".").count + 1)
        guard !hasList else { return }
        if isXML {
            try checkIsEmptyXML(at: path, isPathKnown: isPathKnown)
            return
        }
        // Many servers leave an empty list out. But the page may also be an error, or the path may be misspelt.
        if let report = Self.signOfError(in: body) { throw JobFailure.badAnswer("\(problem). It has \(report)") }
        guard list.isNull, body.objectValue != nil else { throw JobFailure.badAnswer(problem) }
        guard !isPathKnown, mayHaveItems else { return }
        let lists = paths.filter { self[$0]?.arrayValue != nil }
        guard let other = NearestWord.all(to: path, among: lists).first ?? lists.first else { return }
        throw JobFailure.badAnswer("\(problem), but it has one at \(quoted(other)). Correct 'paging.items'")
    }

    subscript(path: String) -> JSONValue? { body.value(atDottedPath: path) }

    /// The dotted paths of the first members, outside of lists.
    var paths: [String] { Self.paths(in: body, depth: depth) }

    /// RFC 8288: `<address>; rel="prev", <address>; rel="next"`.
    var nextLink: String? {
        for link in headers["Link"].joined(separator: ",").split(separator: "<") {
            let parts = link.split(separator: ">", maxSplits: 1)
            guard parts.count == 2 else { continue }
            for parameter in parts[1].lowercased().split(separator: ";") {
                let words = parameter.split { " =\",".contains($0) }
                if words.first == "rel", words.contains("next") { return String(parts[0]) }
            }
        }
        return nil
    }

    /// The numbers whose names suggest that they count all items.
    var likelyTotals: [(path: String, value: Int)] {
        let names: Set = [
            "total", "totalcount", "totalelements", "totalitems", "totalresults", "totalrecords", "xtotal",
            "xtotalcount",
            "xwptotal",
        ]
        return fields(named: names).compactMap { field in
            field.value.scalarText.flatMap { Int($0) }.map { (field.path, $0) }
        }
    }

    /// False if its total is 0.
    var mayHaveItems: Bool { likelyTotals.isEmpty || likelyTotals.contains { $0.value > 0 } }

    /// A member whose name and value suggest that more items follow.
    ///
    /// - Parameter countsPointers: whether the address or cursor of a next page is such a sign.
    func signOfMore(countsPointers: Bool) -> String? {
        let more = fields(named: [
            "more", "hasmore", "hasmoreitems", "hasnext", "hasnextpage", "moreresults", "morerecords", "istruncated",
        ])
        let last = fields(named: ["last", "islast", "islastpage", "done"])
        let flag = more.first { $0.value.scalarText == "true" } ?? last.first { $0.value.scalarText == "false" }
        guard flag == nil, countsPointers else { return flag?.path }
        let pointers = fields(named: [
            "next", "nextcursor", "nextlink", "nextpage", "nextpagetoken", "nexttoken", "nexturl", "xnextpage",
            "xnext", "xnextcursor",
        ])
        let pointer = pointers.first { !$0.value.isNull && !["", "false", "0"].contains($0.value.scalarText ?? "") }
        // Later, it is unknown with which of the server's pages the job began.
        let counts = number == 1 ? fields(named: ["totalpages", "lastpage", "xtotalpages", "xwptotalpages"]) : []
        let count = counts.first { $0.value.scalarText.flatMap { Int($0) } ?? 0 > 1 }
        return (pointer ?? count)?.path ?? nextLink.map { _ in "Link" }
    }

    /// GraphQL reports what it could not fetch beside the rest, with the status 200.
    var errors: String? {
        guard let first = body.objectValue?["errors"]?.arrayValue?.first, self["errors"]?.arrayValue != items else {
            return nil
        }
        return Self.excerpt(first.objectValue?["message"] ?? first)
    }

    /// A member that may have been meant instead of one that is absent: it has a near name, or looks like a cursor.
    func likelyMember(insteadOf absent: String) -> String? {
        let filled = paths.filter { !Self.isBlank(self[$0] ?? .null) && self[$0]?.scalarText != nil }
        func name(_ path: String) -> String { String(path.split(separator: ".").last ?? "") }
        // Any two short names are near.
        let near = absent.count > 3 ? NearestWord.all(to: name(absent), among: filled.map(name)) : []
        return filled.first { near.contains(name($0)) }
            ?? filled.first { path in
                let text = path.lowercased()
                return ["next", "cursor", "continuation", "pagetoken", "after"].contains { text.contains($0) }
                    && !["prev", "start", "before", "first"].contains { text.contains($0) }
            }
    }

    /// A member by which servers report a failure, with its value.
    static func signOfError(in body: JSONValue) -> String? {
        let reports: Set = [
            "error", "errors", "errorcode", "errormessage", "fault", "exception", "message", "detail", "status", "code",
        ]
        let member = body.objectValue?.members.first { member in
            let (name, text) = (member.key.lowercased().filter(\.isLetter), member.value.scalarText?.lowercased())
            if name == "ok" || name == "success" { return text == "false" }
            if text == "0" || text == "false" { return false }
            return reports.contains(name) && !Self.isBlank(member.value) && !["ok", "success", "200"].contains(text)
        }
        return member.map { "\(quoted($0.key)): \(Self.excerpt($0.value))" }
    }

    private static func isBlank(_ value: JSONValue) -> Bool {
        ["null", "false", "0", "\"\"", "[]", "{}"].contains(String(decoding: value.serialized(), as: UTF8.self))
    }

    private static func excerpt(_ value: JSONValue) -> String {
        quoted(String(decoding: value.contentBytes, as: UTF8.self))
    }

    /// Whether the next request takes a text from this page that the last one did not have, as it does with a cursor.
    func hasNewCursor(in next: JSONObject, after last: JSONObject?) -> Bool {
        func texts(in value: JSONValue) -> [String] {
            let parts = value.arrayValue ?? value.objectValue?.members.map(\.value) ?? []
            return value.stringValue.map { [$0] } ?? parts.flatMap(texts)
        }
        let new = Set(texts(in: .object(next))).subtracting(texts(in: .object(last ?? JSONObject())) + [""])
        return !new.isDisjoint(with: texts(in: body) + headers.map { $0.value })
    }

    /// Members and headers, by their last name in lower case and without punctuation.
    private func fields(named names: Set<String>) -> [(path: String, value: JSONValue)] {
        func isWanted(_ path: String) -> Bool {
            names.contains((path.split(separator: ".").last ?? "").lowercased().filter(\.isLetter))
        }
        return paths.filter(isWanted).map { ($0, self[$0] ?? .null) }
            + headers.filter { isWanted($0.name) }.map { ($0.name, .string($0.value)) }
    }

    private static func paths(in value: JSONValue, depth: Int) -> [String] {
        guard depth > 0 else { return [] }
        return (value.objectValue?.members ?? []).prefix(20).filter { $0.key.utf8.count <= 64 }.flatMap { member in
            [member.key] + paths(in: member.value, depth: depth - 1).map { "\(member.key).\($0)" }
        }
    }
}

extension JSONValue {
    /// A dot separates two names, or else is part of one.
    func value(atDottedPath path: String) -> JSONValue? {
        func find(_ names: ArraySlice<Substring>, in value: JSONValue) -> JSONValue? {
            guard !names.isEmpty else { return value }
            for last in names.indices {
                guard let member = value.objectValue?[names[...last].joined(separator: ".")] else { continue }
                if let found = find(names[(last + 1)...], in: member) { return found }
            }
            return nil
        }
        return find(path.split(separator: ".")[...], in: self)
    }
}

extension JobFailure {
    static func badAnswer(_ text: String) -> JobFailure { JobFailure("BAD_ANSWER", text, isFinal: true) }
}
