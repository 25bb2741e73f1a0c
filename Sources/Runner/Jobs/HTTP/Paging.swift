import Foundation
import HTTPMessages
import JSON
import JobKit

/// How one page of a response leads to the next.
struct Paging {
    /// Where OData 4, 4.01, 3 and 2 name the next page.
    private static let odataLinks = ["@odata.nextLink", "@nextLink", "odata.nextLink", "d.__next"]

    let limit: Int
    private let items: String
    private let next: String?
    private let parameter: String?

    init(_ with: JobArguments) throws {
        limit = try with.requiredInteger("maxPages")
        (items, next, parameter) = (try with.text("items") ?? "", try with.text("next"), try with.text("parameter"))
    }

    func first(_ url: URL) -> URL {
        guard let parameter, next == nil else { return url }
        return url.setting([(parameter, "1")])
    }

    /// - Returns: no address after the last page.
    func read(_ bytes: [UInt8], headers: HeaderList, at url: URL, page: Int) throws -> ([JSONValue], next: URL?) {
        guard let body = try? JSONParser.parse(bytes), let list = Self.value(at: items, in: body)?.arrayValue else {
            throw JobFailure("BAD_ANSWER", "Page \(page) is not JSON with a list at \(quoted(items))", isFinal: true)
        }
        if let next, let found = Self.value(at: next, in: body),
            found.objectValue?.members.isEmpty == false || found.arrayValue?.isEmpty == false
        {
            let text =
                "\(quoted(next)) is \(found.kindName) on page \(page). Set 'paging.next' to the URL or cursor in it"
            throw JobFailure("BAD_ANSWER", text, isFinal: true)
        }
        var pointer =
            if let next {
                Self.value(at: next, in: body)?.scalarText
            } else if parameter != nil {
                list.isEmpty ? nil : String(page + 1)
            } else {
                Self.nextLink(in: headers["Link"].joined(separator: ","))
            }
        if pointer == nil, parameter == nil {
            pointer = Self.odataLinks.compactMap { Self.value(at: $0, in: body)?.stringValue }.first
        }
        guard let pointer, !pointer.isEmpty else { return (list, nil) }
        if let parameter { return (list, url.setting([(parameter, pointer)])) }
        guard let address = URL(typed: pointer, relativeTo: url) else {
            throw JobFailure("BAD_ANSWER", "Page \(page) has no valid address of the next page", isFinal: true)
        }
        return (list, address.absoluteURL)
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
