import Glibc
import JobKit
import ProcessKit

/// Finds the runners' folders that a program may open by itself, by the absolute paths in its texts.
struct MentionedPaths {
    /// No runner keeps the files of jobs there, so they are not worth a question to the cluster.
    private static let systemFolders: Set = ["bin", "dev", "etc", "lib", "proc", "sbin", "sys", "usr"]
    private static let temporaryFolders = ["/tmp/", "/var/tmp/"]
    private static let scriptExtensions = [".sh", ".py", ".js", ".mjs", ".pl", ".php", ".rb", ".R"]
    private static let scriptBytes = 1 << 20
    private static let otherLimit = 100
    private static let slash = UInt8(ascii: "/")

    /// This runner's, the innermost first.
    private let folders: [[UInt8]]
    private var own: Set<String> = []
    /// Paths outside those, which other runners may allow.
    private var others: Set<String> = []
    /// Each path in full.
    private(set) var named: Set<String> = []

    /// Also looks into the scripts that the texts name.
    init(in texts: [String], folders: [String]) {
        self.folders = folders.map { Array(AllowedFolders.plain($0).utf8) }.sorted { $0.count > $1.count }
        for text in texts { scan(Array(text.utf8)) }
        for script in named.compactMap(Self.script) { scan(script) }
    }

    /// As the cluster takes them. A temporary folder is no runner's, but scripts pass files to later steps there.
    var paths: [String] {
        own.sorted()
            + others.sorted().map { path in
                let isTemporary = Self.temporaryFolders.contains { (path + "/").hasPrefix($0) }
                return isTemporary ? LocalPaths.machine + path : LocalPaths.mentioned(path)
            }
    }

    private mutating func scan(_ text: [UInt8]) {
        for start in text.indices where text[start] == Self.slash && Self.beginsPath(at: start, in: text) {
            let rest = text[start...]
            let word = rest.prefix(1_024).prefix { "/@".utf8.contains($0) || Self.isPartOfName($0) }
            let path = AllowedFolders.plain(String(decoding: word, as: UTF8.self))
            if named.count < Self.otherLimit { named.insert(path) }
            if let folder = folders.first(where: { Self.text(rest, beginsWith: $0) }) {
                own.insert(String(decoding: folder, as: UTF8.self))
            } else if others.count < Self.otherLimit, let top = AllowedFolders.names(in: path).first,
                !Self.systemFolders.contains(top)
            {
                others.insert(path)
            }
        }
    }

    /// Not the middle of a path, and not the host of a URL. A short option may precede it, as in `-o/srv/out`.
    private static func beginsPath(at start: Int, in text: [UInt8]) -> Bool {
        let before = text[..<start].suffix(3)
        guard start + 1 < text.count, isPartOfName(text[start + 1]) else { return false }
        guard let last = before.last else { return true }
        if last == slash { return before.elementsEqual("://".utf8) }
        let isOption = before.dropLast().last == UInt8(ascii: "-") && (start == 2 || !isPartOfName(text[start - 3]))
        return !isPartOfName(last) || isOption || before.suffix(2).elementsEqual(":-".utf8)
    }

    private static func text(_ text: ArraySlice<UInt8>, beginsWith folder: [UInt8]) -> Bool {
        text.starts(with: folder) && (folder == [slash] || text.dropFirst(folder.count).first.map(isPartOfName) != true)
    }

    private static func isPartOfName(_ byte: UInt8) -> Bool {
        byte > 127 || isalnum(Int32(byte)) != 0 || "._-".utf8.contains(byte)
    }

    /// Nil for any other file.
    private static func script(at path: String) -> [UInt8]? {
        var facts = stat()
        guard stat(path, &facts) == 0, facts.kind == S_IFREG, facts.st_size > 0,
            scriptExtensions.contains(where: path.hasSuffix)
                || Files.contents(path, limit: 2)?.starts(with: "#!".utf8) == true
        else { return nil }
        return Files.contents(path, limit: scriptBytes)
    }
}
