import CPluginKit
import Foundation
package import PluginHost

/// The plug-in sources that are embedded in the program: the SDK, the template, and the shipped plug-ins.
package enum PluginKit {
    /// These share the files in the folder `messaging`.
    private static let messaging = ["kafka", "mqtt", "rabbitmq"]
    private static let shipped = ["accounting", "einvoice", "erp", "shop"] + messaging

    /// The plug-in at a path. If there is nothing, the path may be the name of a shipped plug-in.
    package static func load(_ path: String) throws -> PluginPackage {
        let isLocal = FileManager.default.fileExists(atPath: "\(path)/plugin.json")
        guard Self.shipped.contains(path), !isLocal else { return try PluginPackage(path: path) }
        return try PluginPackage(files: Self.files(of: path).mapValues { Array($0.utf8) })
    }

    /// The files of a new plug-in.
    static func template(id: String) -> [String: [UInt8]] {
        Self.files(of: "template").mapValues { Array($0.replacingOccurrences(of: "PLUGIN_ID", with: id).utf8) }
    }

    /// The files of one folder and of the SDK, by their paths in a package.
    private static func files(of folder: String) -> [String: String] {
        func string(_ bytes: UnsafeRawPointer) -> String { String(cString: bytes.assumingMemoryBound(to: CChar.self)) }
        var (row, files) = (pluginKitFiles(), [String: String]())
        let folders = [folder, "sdk"] + (Self.messaging.contains(folder) ? ["messaging"] : [])
        while let path = row[0], let text = row[1] {
            let parts = string(path).split(separator: "/", maxSplits: 1).map(String.init)
            if folders.contains(parts[0]) { files[parts[1]] = string(text) }
            row += 2
        }
        return files
    }
}
