import CommandLineClient
package import CommandParsing
import JSON
import JobSchema
import PluginHost

package struct PackPluginCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "pack",
        abstract: "Package a plug-in as a zip file, with the hashes of its files.",
        discussion: """
            Examples:
              thalweg plugins pack acme
              thalweg plugins pack acme --sign publisher.pem --output acme.zip
            """
    )

    @Argument(help: "The plug-in's folder, or the name of a shipped plug-in.", completion: .directory)
    var path = "."

    @Option(help: ArgumentHelp("The file to write. Default: ID-VERSION.zip.", valueName: "file"), completion: .file())
    var output: String?

    @Option(help: ArgumentHelp("Sign with this Ed25519 private key, in PEM.", valueName: "file"), completion: .file())
    var sign: String?

    @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
    var isJSON = false

    package init() {}

    package func run() throws {
        try ClientCommands.readingFiles(isJSON: self.isJSON) {
            let key = try self.sign.map { try FileContents.read($0, limit: 64 << 10) }
            let source = try PluginKit.load(self.path)
            let (id, version) = (source.manifest.id, source.manifest.version)
            // Packing inside the plug-in's folder must ship neither the key nor an earlier package.
            let files = source.files.filter { name, bytes in
                bytes != key && name != self.output && !(name.hasPrefix("\(id)-") && name.hasSuffix(".zip"))
            }
            let sealed = try PluginPackage(files: files)
                .sealed(signingKeyPEM: key.map { String(decoding: $0, as: UTF8.self) })
            let file = self.output ?? "\(id)-\(version).zip"
            try write(sealed.zipped(), to: file)
            var result = JSONFields(texts: ["id": id, "version": version, "file": file, "digest": sealed.digest])
            result["signed"] = .bool(key != nil)
            let text = "Wrote \(file): \(id) \(version), \(sealed.files.count) files, \(key == nil ? "un" : "")signed"
            try Console.line(self.isJSON ? result.value.compactText : text)
        }
    }
}
