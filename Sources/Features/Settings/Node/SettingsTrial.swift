import CommandParsing
import FeatureKit
import Foundation
import Node
import ProcessKit

/// What a node finds when it tries a change of settings, beyond the checks of a start.
package struct SettingsTrial: Sendable {
    /// Why the settings cannot work.
    var refusals: [String] = []
    /// What may pass, such as a service that is down.
    private(set) var warnings: [String] = []

    static func concernsService(_ name: String, _ declared: ServeOptions) -> Bool {
        declared.has(.namesService, name) || declared.relative(of: name, with: .familyNamesService) != nil
    }

    /// - Parameter failure: of the use of a service; nil if that has worked.
    package mutating func note(_ failure: (text: String, isRefusal: Bool)?, of service: String) {
        guard let failure else { return }
        if failure.isRefusal {
            refusals.append("\(service) cannot be used: \(failure.text)")
        } else {
            warnings.append("\(service) cannot be reached, so its settings are untested: \(failure.text)")
        }
    }
}

extension SettingsTrial {
    /// Looks at where the folders among these settings are. Blocks.
    init(folders names: [String], of layers: OptionLayers, data: String) {
        self.init()
        let bytes = (try? FileHandle(forReadingAtPath: "/proc/self/mountinfo")?.readToEnd()) ?? Data()
        func mount(of path: String) -> Mount? {
            Mount(of: Share.resolved(path).path, in: String(decoding: bytes, as: UTF8.self))
        }
        for name in names where layers[name]?.option.completion == .directory {
            guard let path = layers.values[name]?.entry?.values.last, path.hasPrefix("/"), let found = mount(of: path)
            else { continue }
            if found.isPrivateToUnit {
                refusals.append(
                    "'\(path)' is private to the node's unit, and is deleted whenever the node stops. Choose a folder "
                        + "outside /tmp and /var/tmp, and add it to the unit's ReadWritePaths"
                )
            } else if found.isInMemory {
                warnings.append("'\(path)' is in memory, and is lost when the machine restarts")
            } else if name == "backup-dir", found.device == mount(of: data)?.device {
                warnings.append("'\(path)' is on the same file system as the data, and would be lost with it")
            }
        }
    }
}
