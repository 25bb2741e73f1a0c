import Foundation
import ProcessKit

/// What Git's files say about a folder. It does not run Git, which a CI image may lack.
struct GitFolder {
    private struct Rule {
        /// How deep the folder of its file is below the repository's top.
        let depth: Int
        /// Patterns for the names of a path from that folder on.
        let names: [String]
        let isNegated: Bool
        let isForFolders: Bool
    }

    /// The repository's top, or the first folder if it is in none.
    private let top: String
    private var path: [String] = []
    /// The last one that matches decides.
    private var rules: [Rule] = []

    /// Names the folder alike in all clones of a repository; without a remote, it is the absolute path.
    var origin: String {
        let link = Files.text(top + "/.git")?.split(whereSeparator: \.isNewline).first?.trimmingPrefix("gitdir: ")
        let home = link.map { $0.hasPrefix("/") ? String($0) : "\(top)/\($0)" } ?? top + "/.git"
        // A linked work tree shares the configuration of its repository.
        let config = Files.text(home + "/config") ?? link.flatMap { _ in Files.text(home + "/../../config") } ?? ""
        guard let url = config.firstMatch(of: /\[remote "origin"\][^\[]*?\burl\s*=\s*(\S+)/)?.1 else {
            return ([top] + path).joined(separator: "/")
        }
        // Without the login and the host, which depend on how it was cloned.
        let names = (url.split(separator: "@").last ?? "").split { $0 == "/" || $0 == ":" }.suffix(2)
        let repository = names.joined(separator: "/").replacing(/\.git$/, with: "")
        return ([repository] + path).joined(separator: "/")
    }

    /// - Parameter absolute: a path without links.
    init(at absolute: String) {
        let names = absolute.split(separator: "/").map { String($0) }
        func folder(_ depth: Int) -> String { "/" + names[..<depth].joined(separator: "/") }
        let depth = (0...names.count).last { Files.exists(folder($0) + "/.git") } ?? names.count
        top = folder(depth)
        read(top + "/.git/info/exclude")
        read(top + "/.gitignore")
        for name in names[depth...] {
            // Rules that ignore the folder itself would make all of its files look generated.
            if ignores(name, isFolder: true) { rules = [] }
            enter(name)
        }
    }

    func entering(_ name: String) -> GitFolder {
        var inner = self
        inner.enter(name)
        return inner
    }

    private mutating func enter(_ name: String) {
        path.append(name)
        read("\(top)/\(path.joined(separator: "/"))/.gitignore")
    }

    /// Whether Git ignores an entry of this folder.
    func ignores(_ name: String, isFolder: Bool) -> Bool {
        let names = path + [name]
        let rule = rules.last { (isFolder || !$0.isForFolders) && Self.matches(names[$0.depth...], $0.names) }
        return rule.map { !$0.isNegated } ?? false
    }

    private mutating func read(_ file: String) {
        for var line in (Files.text(file) ?? "").trimmingPrefix("\u{FEFF}").split(whereSeparator: \.isNewline) {
            while line.hasSuffix(" "), !line.hasSuffix("\\ ") { line.removeLast() }
            guard !line.hasPrefix("#") else { continue }
            let pattern = line.trimmingPrefix("!")
            let names = pattern.split(separator: "/").map { String($0) }
            guard !names.isEmpty else { continue }
            let isAnchored = pattern.dropLast().contains("/")
            rules.append(
                Rule(
                    depth: path.count,
                    names: isAnchored ? names : ["**"] + names,
                    isNegated: line.hasPrefix("!"),
                    isForFolders: pattern.hasSuffix("/")
                )
            )
        }
    }

    /// `**` stands for any number of folders, and at the end for at least one name.
    private static func matches(_ path: ArraySlice<String>, _ patterns: [String]) -> Bool {
        var places: Set = [path.startIndex]
        for (count, pattern) in patterns.enumerated() {
            guard let first = places.min() else { return false }
            if pattern != "**" {
                places = Set(places.filter { $0 < path.endIndex && fnmatch(pattern, path[$0], 0) == 0 }.map { $0 + 1 })
            } else if count == patterns.count - 1 {
                return first < path.endIndex
            } else {
                places = Set(first...path.endIndex)
            }
        }
        return places.contains(path.endIndex)
    }
}
