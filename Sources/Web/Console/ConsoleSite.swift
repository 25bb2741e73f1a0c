import CConsoleSite
import Checksum
import Compression

/// The pages for browsers, out of the binary.
///
/// The page names its assets with the site's version in their paths. What is under such a path never changes, and no
/// browser mixes files of two versions.
package struct ConsoleSite: Sendable {
    package struct File: Sendable {
        /// With the character set.
        package let mediaType: String
        package let content: [UInt8]
        /// The content as a frame of Zstandard; nil if that would not be shorter.
        package let frame: [UInt8]?
        /// Whether there will never be anything else under the file's path.
        package let isForEver: Bool
    }

    /// Made when it is first asked for: that takes some milliseconds.
    package static let shared = ConsoleSite()

    /// Another one as soon as any file is another one; letters and digits.
    package let version: String
    private let files: [String: File]

    private init() {
        let texts = Self.embeddedTexts()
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
    package func file(at path: Substring) -> File? { self.files[String(path)] }

    private static func embeddedTexts() -> [(path: String, text: String)] {
        var texts: [(path: String, text: String)] = []
        while let file = consoleSiteFile(texts.count)?.pointee {
            texts.append((String(cString: file.path), String(cString: file.text)))
        }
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
