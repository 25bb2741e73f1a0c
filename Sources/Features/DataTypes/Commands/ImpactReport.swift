import CommandLineClient
package import JSON

/// Formats the result of an impact test.
package struct ImpactReport {
    private let report: JSONValue

    package init(_ report: JSONValue) { self.report = report }

    package func lines(width: Int?) -> [String] { self.changes + [""] + self.users(width: width) + [""] + self.misfits }

    private func items(_ name: String) -> [JSONValue] { self.report.member(name)?.arrayValue ?? [] }

    private var changes: [String] {
        let (name, version) = (self.report.text("name"), self.report.digits("currentVersion"))
        if version.isEmpty { return ["\(name) is a new type."] }
        if self.items("changes").isEmpty { return ["Compatible with \(name)@\(version)."] }
        return ["Not compatible with \(name)@\(version):"] + self.items("changes").map { "  " + TypesCommand.line($0) }
            + self.items("keptBy").map {
                let version =
                    $0.digits("version").hasPrefix("-") ? "a private version" : "version " + $0.digits("version")
                let process = TerminalText.sanitized($0.text("processDefinitionId"))
                return "Running instances that keep their type until they are migrated: "
                    + "\($0.digits("instances")) of \(process), \(version)"
            }
    }

    private func users(width: Int?) -> [String] {
        var table = Table([
            .text("USED BY"), .text("ID"), .number("VERSION"), .text("ELEMENT"), .text("VARIABLE"), .text("TYPE"),
        ])
        for user in self.items("users") {
            table.append([
                user.text("kind"), user.text("id"), user.digits("version"), user.text("elementId"),
                user.text("variable"),
                user.text("type"),
            ])
        }
        return table.rows.isEmpty ? ["Nothing uses the type."] : table.lines(fitting: width)
    }

    private var misfits: [String] {
        let count = self.report.member("misfitCount")?.integerValue ?? 0
        var lines = ["Stored values: \(self.report.digits("checkedValues")) checked, \(count) would not fit."]
        for misfit in self.items("misfits") {
            let place =
                misfit.text("kind") == "object"
                ? "object \(misfit.text("collection"))/\(misfit.text("name"))"
                : "variable \(misfit.text("name")) of instance \(misfit.text("processInstanceKey"))"
            let errors = (misfit.member("errors")?.arrayValue ?? []).map(TypesCommand.line).joined(separator: "; ")
            lines.append("  \(TerminalText.sanitized(place)): \(errors)")
        }
        let unlisted = count - self.items("misfits").count
        return unlisted > 0 ? lines + ["  and \(unlisted) more"] : lines
    }
}
