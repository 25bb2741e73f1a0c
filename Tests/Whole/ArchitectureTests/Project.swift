import Foundation

/// The project's files and targets, as the architecture tests see them.
enum Project {
    static let root = URL(filePath: #filePath).resolvingSymlinksInPath()
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

    struct Target: Sendable {
        var name: String
        /// From the root, like "Sources/Features/Objects/Model".
        var folder: String
        var isFeature: Bool
        /// The targets that the manifest lists for it.
        var uses: Set<String>

        /// "Base", "Cluster" …
        var layer: String { String(folder.split(separator: "/")[1]) }
    }

    struct File: Sendable {
        var layer: String
        var target: String
        var path: String
        var text: String
        var lines: [Substring]
        /// The modules that it imports.
        var imports: [String]

        /// Its target, or its folder in a target that collects unrelated ones.
        var part: String { ["Basics", "System"].contains(target) ? String(path.split(separator: "/")[3]) : target }

        func has(any words: [String]) -> Bool { words.contains { strstr(text, $0) != nil } }

        /// The lines that contain one of the words, counted from 1.
        func lines(with words: [String]) -> [(number: Int, line: Substring)] {
            guard has(any: words) else { return [] }
            return zip(1..., lines).filter { words.contains(where: $1.has) }.map { (number: $0, line: $1) }
        }
    }

    /// The targets that Package.swift declares.
    static func targets() throws -> [Target] { try declared.get() }

    private static let declared = Result { try readManifest() }

    private static func readManifest() throws -> [Target] {
        let manifest = try String(contentsOf: root.appending(path: "Package.swift"), encoding: .utf8)
        let entry = /\n    \.(library|program|clang|system|tests|model|feature)\(\s*"([^"]+)"([^)]*)\)/
        return manifest.matches(of: entry).map { match in
            let (_, kind, path, rest) = match.output
            let folder =
                switch kind {
                case "tests": "Tests/\(path)"
                case "model": "Sources/Features/\(path)/Model"
                case "feature": "Sources/Features/\(path)"
                default: "Sources/\(path)"
                }
            let usual = kind == "feature" ? path + "Feature" : path.split(separator: "/").last ?? ""
            let name = rest.firstMatch(of: /named: "([^"]+)"/)?.1 ?? usual
            let uses = rest.firstMatch(of: /uses: \[([^\]]*)\]/)?.1.matches(of: /"([^"]+)"/).map { String($0.1) }
            return Target(name: String(name), folder: folder, isFeature: kind == "feature", uses: Set(uses ?? []))
        }
    }

    /// For each target, the targets of ours that its files import.
    static func imports() throws -> [String: Set<String>] {
        let map = try String(
            contentsOf: root.appending(path: "Sources/Base/CLibraries/module.modulemap"),
            encoding: .utf8
        )
        let libraries = Set(map.matches(of: /module (\w+)/).map { String($0.1) })
        var imports = Dictionary(uniqueKeysWithValues: try targets().map { ($0.name, Set<String>()) })
        for file in try files(in: "Sources") + files(in: "Tests") {
            let imported = file.imports.map { libraries.contains($0) ? "CLibraries" : $0 }.filter { imports[$0] != nil }
            imports[file.target]?.formUnion(imported)
        }
        return imports
    }

    private static let sources = Result { try read("Sources") }
    private static let tests = Result { try read("Tests") }

    /// - Parameter folder: "Sources" or "Tests".
    static func files(in folder: String) throws -> [File] { try (folder == "Tests" ? tests : sources).get() }

    private static func read(_ folder: String) throws -> [File] {
        let base = root.appending(path: folder).resolvingSymlinksInPath()
        let found = FileManager.default.enumerator(at: base, includingPropertiesForKeys: nil)?.allObjects ?? []
        // A feature's folder holds further targets: the longest match owns a file.
        let targets = try targets().sorted { $0.folder.count > $1.folder.count }
        // What protoc generates follows rules of its own.
        let isWritten = { (url: URL) in url.pathExtension == "swift" && !url.path.hasSuffix(".pb.swift") }
        return try found.compactMap { $0 as? URL }.filter(isWritten).map { url in
            let parts = url.resolvingSymlinksInPath().pathComponents.dropFirst(base.pathComponents.count)
            let path = ([folder] + parts).joined(separator: "/")
            let text = try String(contentsOf: url, encoding: .utf8)
            let lines = text.utf8.split(separator: 10, omittingEmptySubsequences: false).map(Substring.init)
            return File(
                layer: parts.first ?? "",
                target: targets.first { path.hasPrefix("\($0.folder)/") }?.name ?? "",
                path: path,
                text: text,
                lines: lines,
                imports: imports(in: lines)
            )
        }.sorted { $0.path < $1.path }
    }

    private static func imports(in lines: [Substring]) -> [String] {
        lines.compactMap { (line) -> String? in
            guard line.has("import "), line.utf8.count < 80 else { return nil }
            let words = line.split(separator: " ")
            guard let position = words.firstIndex(of: "import"), words.count > position + 1 else { return nil }
            let modifiers: Set<Substring> = [
                "package", "public", "internal", "private", "fileprivate", "@preconcurrency", "@_exported", "@testable",
            ]
            guard words.prefix(position).allSatisfy({ modifiers.contains($0) }) else { return nil }
            let kinds: Set<Substring> = ["struct", "class", "enum", "protocol", "func", "typealias", "var", "let"]
            let name = words.dropFirst(position + 1).first { !kinds.contains($0) } ?? ""
            return name.split(separator: ".").first.map(String.init)
        }
    }
}

extension Substring {
    /// As `contains`, but by bytes, which is many times as fast over the whole project.
    func has(_ word: String) -> Bool { withCString { strstr($0, word) != nil } }
}
