import Basics
import JSON
import JobKit

/// XML has no lists: one item is an element like any other, and no item leaves no trace.
extension Page {
    /// An empty element, like `<next/>`, has no value.
    static func withoutEmptyTexts(_ value: JSONValue) -> JSONValue {
        guard let members = value.objectValue?.members else { return value == .string("") ? .null : value }
        var object = JSONObject()
        for member in members { object.set(member.key, withoutEmptyTexts(member.value)) }
        return .object(object)
    }

    /// Refuses a page without items if it is another kind of document, or seems to have its items elsewhere.
    func checkIsEmptyXML(at path: String, isPathKnown: Bool) throws {
        let problem = "Page \(number) has no element \(quoted(path))"
        let names = path.split(separator: ".").map { String($0) }
        var (found, parent) = (0, body)
        while found < names.count, let inner = parent.objectValue?[names[found]] {
            (found, parent) = (found + 1, inner)
            if let report = Self.signOfError(in: parent) { throw JobFailure.badAnswer("\(problem). It has \(report)") }
        }
        let members = parent.objectValue?.members ?? []
        func failure(_ others: [String]) -> JobFailure {
            let there = others.prefix(5).map { quoted((names.prefix(found) + [$0]).joined(separator: ".")) }
            return .badAnswer(
                problem + (there.isEmpty ? "" : ", but \(there.joined(separator: ", "))") + ". Check 'paging.items'"
            )
        }
        // The element around the items may be left out with them, but not the root or a SOAP operation's answer.
        let needed = max(names.count - 2, names.starts(with: ["Envelope", "Body"]) ? min(3, names.count - 1) : 1)
        guard found >= needed, parent.stringValue?.allSatisfy(\.isWhitespace) != false else {
            throw failure(members.map(\.key))
        }
        guard !isPathKnown, mayHaveItems, found < names.count else { return }
        let groups = members.filter { member in
            let name = member.key.lowercased()
            let isAboutList = ["pag", "meta", "status", "header", "info", "link"].contains { name.contains($0) }
            return member.value.scalarText == nil && !member.value.isNull && !isAboutList
        }
        let others = NearestWord.all(to: names[found], among: members.map(\.key)) + groups.map(\.key)
        guard others.isEmpty else { throw failure([others[0]]) }
    }
}
