import Basics
import CConsoleSite

/// The console's embedded files.
///
/// Asset paths contain the site's version, so their content never changes and no browser mixes files of two versions.
struct ConsoleSite: Sendable {
    struct File: Sendable {
        /// With the character set.
        let mediaType: String
        let content: [UInt8]
        /// The content as a frame of Zstandard; nil if that would not be shorter.
        let frame: [UInt8]?
        /// Whether the content at this path is immutable.
        let isForEver: Bool
    }

    /// Letters and digits. It changes whenever any file changes.
    let version: String
    private let files: [String: File]

    /// Takes some milliseconds.
    init() {
        let texts = Self.completed(Self.embedded).sorted { $0.key < $1.key }
        var checksum = CRC32C()
        for (path, text) in texts { checksum.add(Array((path + text).utf8)) }
        let version = String(checksum.value, radix: 16)

        let compressor = Compressor()
        var files: [String: File] = [:]
        for (path, text) in texts {
            let isPage = path == "index.html"
            let served = isPage ? "/" : "/" + path.replacing("assets/", with: "assets/\(version)/")
            let content = Array((isPage ? text.replacing("\"assets/", with: "\"assets/\(version)/") : text).utf8)
            files[served] = File(
                mediaType: Self.mediaType(of: path),
                content: content,
                frame: compressor.compress(content),
                isForEver: !isPage
            )
        }
        self.version = version
        self.files = files
    }

    /// - Parameter path: of a request, without its query.
    /// - Returns: nil if the site has no such file.
    func file(at path: Substring) -> File? { self.files[String(path)] }

    /// The texts of the shell and of all features, by paths such as `assets/pages/alarms.mjs`.
    private static var embedded: [String: String] {
        func string(_ bytes: UnsafeRawPointer) -> String { String(cString: bytes.assumingMemoryBound(to: CChar.self)) }
        var (row, texts) = (consoleFiles(), [String: String]())
        while let path = row[0], let text = row[1] {
            texts[string(path)] = string(text)
            row += 2
        }
        return texts
    }

    /// Adds the modules that list the menu entries and texts of all features, and links for what the page needs at
    /// once. `Tests/Web/ConsoleTests/site/site.mjs` does the same for the source folders.
    private static func completed(_ embedded: [String: String]) -> [String: String] {
        var texts = embedded
        func names(in folder: String) -> [String] {
            texts.keys.filter { $0.hasPrefix("assets/\(folder)/") }.map { String($0.dropFirst("assets/".count)) }
                .sorted()
        }
        for folder in ["menu", "texts"] {
            let modules = names(in: folder).enumerated()
            let imports = modules.map { "import * as m\($0.offset) from '../\($0.element)';\n" }.joined()
            let list = modules.map { "m\($0.offset)" }.joined(separator: ", ")
            texts["assets/all/\(folder).mjs"] = "\(imports)export default [\(list)];\n"
        }
        let page = texts["index.html"] ?? ""
        let links = ["all", "menu", "texts", "css"].flatMap(names).filter { !page.contains("\"assets/\($0)\"") }.map {
            "<link rel=\"\($0.hasSuffix(".css") ? "stylesheet" : "modulepreload")\" href=\"assets/\($0)\">\n"
        }
        texts["index.html"] = page.replacing("<script ", with: links.joined() + "<script ", maxReplacements: 1)
        return texts
    }

    private static func mediaType(of path: String) -> String {
        switch path.split(separator: ".").last {
        case "css": "text/css; charset=utf-8"
        case "html": "text/html; charset=utf-8"
        case "mjs": "text/javascript; charset=utf-8"
        case "svg": "image/svg+xml"
        default: "text/plain; charset=utf-8"
        }
    }
}
