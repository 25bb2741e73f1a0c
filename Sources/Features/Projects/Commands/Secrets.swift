import CommandLineClient
import JSON
import ProcessKit

/// The secrets of a setting. They come from the environment, never from the project's files.
struct Secrets {
    private let setting: Setting
    private let names: [String]

    init(of setting: Setting) {
        self.setting = setting
        names =
            setting.kind == .connection
            ? setting.definition.member("secrets")?.arrayValue?.compactMap(\.stringValue) ?? [] : []
    }

    /// The environment variables that are needed, but not set.
    var missing: [String] { names.filter { value($0) == nil }.map(variable) }

    var filledIn: Setting {
        guard var definition = setting.definition.objectValue else { return setting }
        if setting.kind == .connection {
            var secrets = JSONFields()
            for name in names { secrets[name] = value(name) }
            definition.set("secrets", secrets.value)
        } else if setting.kind == .subscription, var webhook = definition["webhook"]?.objectValue,
            let key = value("webhook")
        {
            webhook.set("secret", key)
            definition.set("webhook", .object(webhook))
        }
        return Setting(kind: setting.kind, name: setting.name, definition: .object(definition))
    }

    func variable(_ name: String) -> String {
        "THALWEG_SECRET_" + String("\(setting.name)_\(name)".uppercased().map { $0.isLetter || $0.isNumber ? $0 : "_" })
    }

    private func value(_ name: String) -> JSONValue? {
        SystemText.environment(variable(name)).flatMap { $0.isEmpty ? nil : .string($0) }
    }
}
