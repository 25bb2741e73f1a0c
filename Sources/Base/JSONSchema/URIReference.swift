import Basics

/// As much of RFC 3986 as identifiers of schemas need. Nothing is ever fetched.
struct URIReference {
    /// The part before the fragment.
    let address: Substring
    /// With `%XX` decoded.
    let fragment: String

    init(_ text: String) {
        self.address = text.prefix { $0 != "#" }
        let fragment = Array(text.utf8.dropFirst(self.address.utf8.count + 1))
        self.fragment = String(decoding: PercentEncoding.decode(bytes: fragment), as: UTF8.self)
    }

    var isAbsolute: Bool { self.address.prefix { $0 != "/" && $0 != "?" }.contains(":") }

    /// The type that the last segment names: `address`, `address@2` or `address.schema.json`.
    var typeName: TypeName? {
        guard let last = self.address.split(separator: "/").last else { return nil }
        let suffix = [TypeName.fileSuffix, ".json"].first { last.hasSuffix($0) } ?? ""
        return TypeName(String(last.dropLast(suffix.count)))
    }

    /// The absolute address.
    func resolved(against base: String) -> String {
        if self.address.isEmpty { return base }
        if self.isAbsolute { return String(self.address) }
        let scheme = String(base.prefix { $0 != ":" }) + ":"
        if self.address.hasPrefix("//") { return scheme + self.address }
        let rest = base.dropFirst(scheme.count).prefix { $0 != "?" }
        if self.address.hasPrefix("?") { return scheme + rest + self.address }
        let authority = rest.hasPrefix("//") ? "//" + String(rest.dropFirst(2).prefix { $0 != "/" }) : ""
        var segments = Array(rest.dropFirst(authority.count).split(separator: "/", omittingEmptySubsequences: false))
        segments = self.address.hasPrefix("/") ? [] : Array(segments.dropFirst().dropLast())
        let path = self.address.hasPrefix("/") ? self.address.dropFirst() : self.address
        for segment in path.split(separator: "/", omittingEmptySubsequences: false) where segment != "." {
            if segment == ".." { _ = segments.popLast() } else { segments.append(segment) }
        }
        return scheme + authority + "/" + segments.joined(separator: "/")
    }
}
