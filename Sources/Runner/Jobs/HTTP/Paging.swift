import Foundation
import HTTPMessages
import JSON
import JobKit
import Suggestions

/// How one page of a response leads to the next.
struct Paging {
    /// Where OData 4, 4.01, 3 and 2 name the next page.
    private static let odataLinks = ["@odata.nextLink", "@nextLink", "odata.nextLink", "d.__next"]

    /// What servers call the number of all items, in lower case and without `_` and `-`.
    private static let totalNames: Set = [
        "total", "totalcount", "totalelements", "totalitems", "totalresults", "totalrecords", "xtotal", "xtotalcount",
        "xwptotal",
    ]

    /// So many pages in a row with the same items mean that the server ignores the parameter.
    private static let repetitionLimit = 3

    let limit: Int
    let first: URL
    /// Of the items so far.
    private(set) var count = 0
    /// Why items may be missing.
    private(set) var warnings: [String] = []
    /// The address of page 0, as long as it is only a guess that the server counts from 1.
    private(set) var pageZero: URL?
    /// Kept for the comparison with page 0.
    private var firstItems: [JSONValue] = []
    private let items: String
    private let next: String?
    private let total: String?
    private let parameter: String?
    /// The value of `parameter` for the first page, if it counts pages or items. Otherwise it takes a cursor.
    private let start: Int?
    private let countsItems: Bool
    private var last: (items: [JSONValue], times: Int) = ([], 0)

    init(_ with: JobArguments, from url: URL) throws {
        limit = try with.requiredInteger("maxPages")
        items = try with.text("items") ?? ""
        next = try with.text("next")
        total = try with.text("total")
        countsItems = with["offset"] != nil
        parameter = try with.text("offset") ?? with.text("parameter")
        guard !countsItems || next == nil && with["parameter"] == nil else {
            throw JobFailure.invalid("'paging.offset' does not go with 'next' or 'parameter'. Remove one of them")
        }
        guard let parameter, next == nil else {
            first = url
            start = nil
            return
        }
        let query = URLComponents(url: url, resolvingAgainstBaseURL: true)?.queryItems
        let named = query?.last { $0.name == parameter }?.value
        let given = named ?? (countsItems ? "0" : "1")
        guard let number = Int(given), (0...1 << 53).contains(number) else {
            throw JobFailure.invalid(
                "Paging cannot count on from \(quoted(given)) in \(quoted(parameter)). Give a whole number, or set "
                    + "'paging.next' if it is a cursor"
            )
        }
        first = url.setting([(parameter, String(number))])
        start = number
        if named == nil, !countsItems, total == nil { pageZero = url.setting([(parameter, "0")]) }
    }

    /// - Parameter page: counts from 1, whatever the server calls it.
    /// - Returns: no address after the last page.
    mutating func read(_ bytes: [UInt8], headers: HeaderList, at url: URL, page: Int) throws -> (
        [JSONValue], next: URL?
    ) {
        guard let body = try? JSONParser.parse(bytes), let list = Self.value(at: items, in: body)?.arrayValue else {
            throw Self.badAnswer("Page \(page) is not JSON with a list at \(quoted(items))")
        }
        count += list.count
        if page == 1, pageZero != nil { firstItems = list }
        let pointer = try counted(after: list, page: page) ?? named(in: body, headers: headers, page: page)
        guard let pointer, !pointer.isEmpty else {
            try checkEnd(body, headers: headers, page: page)
            return (list, nil)
        }
        if let parameter { return (list, url.setting([(parameter, pointer)])) }
        guard let address = URL(typed: pointer, relativeTo: url) else {
            throw Self.badAnswer("Page \(page) has no valid address of the next page")
        }
        return (list, address.absoluteURL)
    }

    /// A server that counts from 1 has no items on page 0, or takes it for page 1. Only a warning, because items may
    /// have changed meanwhile.
    ///
    /// - Parameter bytes: nil if it is not known what the server has there.
    mutating func check(pageZero bytes: [UInt8]?) {
        let advice = "Set \(quoted(parameter ?? "")) in 'query' to the number of the server's first page."
        guard let bytes else { return warnings.append("Paging began at 1, and page 0 was not checked. \(advice)") }
        guard let body = try? JSONParser.parse(bytes), let list = Self.value(at: items, in: body)?.arrayValue,
            !list.isEmpty, list != firstItems
        else { return }
        warnings.append("Paging began at 1, but page 0 has other items, which were left out. \(advice)")
    }

    /// The next page's number or offset.
    private mutating func counted(after list: [JSONValue], page: Int) throws -> String? {
        guard let start, let parameter, !list.isEmpty else { return nil }
        last = (list, list == last.items ? last.times + 1 : 1)
        guard last.times < Self.repetitionLimit || list[0].objectValue == nil else {
            throw Self.badAnswer(
                "Page \(page) has the same items as those before. Check that the server reads \(quoted(parameter))"
            )
        }
        return String(start + (countsItems ? count : page))
    }

    /// The next page's address or cursor, as the response gives it.
    private func named(in body: JSONValue, headers: HeaderList, page: Int) throws -> String? {
        var pointer: String?
        if let next, let found = Self.value(at: next, in: body), found != .bool(false) {
            guard found.objectValue?.members.isEmpty != false, found.arrayValue?.isEmpty != false else {
                throw Self.badAnswer(
                    "\(quoted(next)) is \(found.kindName) on page \(page). Set 'paging.next' to the URL or cursor in it"
                )
            }
            pointer = found.scalarText
        }
        guard parameter == nil else { return pointer }
        if next == nil { pointer = Self.nextLink(in: headers["Link"].joined(separator: ",")) }
        return pointer ?? Self.odataLinks.compactMap { Self.value(at: $0, in: body)?.stringValue }.first
    }

    private mutating func checkEnd(_ body: JSONValue, headers: HeaderList, page: Int) throws {
        if let total {
            guard let expected = Self.value(at: total, in: body)?.scalarText.flatMap({ Int($0) }) else {
                throw Self.badAnswer("Page \(page) has no whole number at \(quoted(total)). Correct 'paging.total'")
            }
            guard expected != count + (countsItems ? start ?? 0 : 0) else { return }
            throw JobFailure(
                "INCOMPLETE",
                "The pages have \(count) items, but \(quoted(total)) is \(expected). Check the first page's number and "
                    + "'paging.next', or retry if the items have changed meanwhile"
            )
        }
        // It may be the only page, since many servers leave the member out of the last one.
        guard let next, page == 1, count > 0, Self.value(at: next, in: body) == nil else {
            return compareWithTotals(in: body, headers: headers)
        }
        let hint =
            NearestWord.hint(for: next, among: Self.paths(in: body)) ?? "If there are more, correct 'paging.next'."
        warnings.append("The response has no \(quoted(next)), so only one page was read. \(hint)")
    }

    /// Only a warning, because the name alone suggests that such a number counts these items.
    private mutating func compareWithTotals(in body: JSONValue, headers: HeaderList) {
        guard (start ?? 0) <= (countsItems ? 0 : 1) else { return }
        var stated = Self.paths(in: body).map { ($0, Self.value(at: $0, in: body)?.scalarText) }
        stated += ["X-Total", "X-Total-Count", "X-WP-Total"].map { ($0, headers[$0].first) }
        for (path, text) in stated {
            let name = (path.split(separator: ".").last ?? "").lowercased().filter(\.isLetter)
            guard Self.totalNames.contains(name), let expected = text.flatMap({ Int($0) }) else { continue }
            // A total of 0 may count only this last, empty page.
            if expected >= max(count, 1) { pageZero = nil }
            guard expected > count else { continue }
            let advice =
                start == 1
                ? "If the server counts pages from 0, set \(quoted(parameter ?? "")) to 0 in 'query'."
                : "Check 'paging' against the server's description."
            return warnings.append("The pages have \(count) items, but \(quoted(path)) is \(expected). \(advice)")
        }
    }

    private static func badAnswer(_ text: String) -> JobFailure { JobFailure("BAD_ANSWER", text, isFinal: true) }

    /// The dotted paths of the first members, outside of lists.
    private static func paths(in value: JSONValue, depth: Int = 3) -> [String] {
        guard depth > 0 else { return [] }
        return (value.objectValue?.members ?? []).prefix(20).filter { $0.key.utf8.count <= 64 }.flatMap { member in
            [member.key] + paths(in: member.value, depth: depth - 1).map { "\(member.key).\($0)" }
        }
    }

    /// A dot separates two names, or else is part of one.
    private static func value(at path: String, in body: JSONValue) -> JSONValue? {
        func find(_ names: ArraySlice<Substring>, in value: JSONValue) -> JSONValue? {
            guard !names.isEmpty else { return value }
            for last in names.indices {
                guard let member = value.objectValue?[names[...last].joined(separator: ".")] else { continue }
                if let found = find(names[(last + 1)...], in: member) { return found }
            }
            return nil
        }
        return find(path.split(separator: ".")[...], in: body)
    }

    /// RFC 8288: `<address>; rel="prev", <address>; rel="next"`.
    private static func nextLink(in field: String) -> String? {
        for link in field.split(separator: "<") {
            let parts = link.split(separator: ">", maxSplits: 1)
            guard parts.count == 2 else { continue }
            for parameter in parts[1].lowercased().split(separator: ";") {
                let words = parameter.split { " =\",".contains($0) }
                if words.first == "rel", words.contains("next") { return String(parts[0]) }
            }
        }
        return nil
    }
}
