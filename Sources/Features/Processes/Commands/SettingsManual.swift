import ConnectorKit
import Forms
import JSON

/// The output of `check --settings`, which is also `docs/reference/camunda-settings.md`.
enum SettingsManual {
    private typealias Row = (name: String, support: String, defaultValue: String?, note: String)

    private static var tables: [(title: String, rows: [Row])] {
        let connectors = SettingTable.all.map { table -> (title: String, rows: [Row]) in
            let rows = table.settings.map { setting -> Row in
                let choices = setting.choices.map { "`\($0)`" }.joined(separator: ", ")
                let note = [choices, setting.meaning].filter { !$0.isEmpty }.joined(separator: "; ")
                return (setting.name, setting.support.rawValue, setting.defaultValue, note)
            }
            return (table.title, rows)
        }
        let components = FormProperty.componentTypes.map { name -> Row in (name, "implemented", nil, "") }
        let properties = FormProperty.all.map { property -> Row in
            let note = "of " + property.owners + (property.note.isEmpty ? "" : "; " + property.note)
            let value = property.defaultValue.isEmpty ? nil : property.defaultValue
            return (property.name, property.isImplemented ? "implemented" : "unsupported", value, note)
        }
        return connectors + [("Form components", components), ("Properties of form components", properties)]
    }

    static var lines: [String] {
        var lines = [
            "# Settings of Camunda's connectors and forms", "",
            "`thalweg check --settings` prints this page. `thalweg check` and deployments report a name that is",
            "unsupported, or missing here.",
        ]
        for (title, rows) in tables {
            lines += ["", "## \(title)", "", "| Name | Support | Default | Values and notes |", "|---|---|---|---|"]
            lines += rows.map { row in
                "| `\(row.name)` | \(row.support) | \(row.defaultValue.map { "`\($0)`" } ?? "") | \(row.note) |"
            }
        }
        return lines
    }

    /// One for each setting.
    static var documents: [JSONValue] {
        tables.flatMap { title, rows in
            rows.map { row in
                JSONValue(members: [
                    "table": .string(title), "name": .string(row.name), "support": .string(row.support),
                    "default": row.defaultValue.map { .string($0) } ?? .null, "note": .string(row.note),
                ])
            }
        }
    }
}
