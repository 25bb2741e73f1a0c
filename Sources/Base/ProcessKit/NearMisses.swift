import Glibc

/// The files that a pattern like `*.csv` misses only by letter case. Nothing else tells why they stay where they are.
package enum NearMisses {
    private static let shownLimit = 3

    package static func has(_ name: String, for pattern: String) -> Bool {
        fnmatch(pattern, name, 0) != 0 && fnmatch(pattern.lowercased(), name.lowercased(), 0) == 0
    }

    /// Nil without names.
    package static func note(_ names: [String], for pattern: String) -> String? {
        guard !names.isEmpty else { return nil }
        let shown = names.sorted().prefix(shownLimit).map { "'\($0.prefix(80))'" }.joined(separator: ", ")
        let more = names.count > shownLimit ? " and \(names.count - shownLimit) more" : ""
        return "the pattern '\(pattern.prefix(80))' misses \(shown)\(more) only by letter case. "
            + "Rename the files, or allow both cases, as in '*.[cC][sS][vV]'"
    }
}
