import CommandLineClient
package import JSON

/// Formats the result of an impact test.
package struct ImpactReport {
    private let report: DataTypeImpact

    package init(_ report: JSONValue) { self.report = report.read(as: DataTypeImpact.self) }

    package func lines(width: Int?) -> [String] { self.changes + [""] + self.users(width: width) + [""] + self.misfits }

    private var changes: [String] {
        let name = self.report.name
        guard let version = self.report.currentVersion else { return ["\(name) is a new type."] }
        if self.report.changes.isEmpty { return ["Compatible with \(name)@\(version)."] }
        return ["Not compatible with \(name)@\(version):"] + self.report.changes.map { "  " + TypesCommand.line($0) }
            + self.report.keptBy.map {
                let version = $0.version < 0 ? "a private version" : "version \($0.version)"
                return "Running instances that keep their type until they are migrated: "
                    + "\($0.instances) of \(TerminalText.sanitized($0.processID)), \(version)"
            }
    }

    private func users(width: Int?) -> [String] {
        var table = Table([
            .text("USED BY"), .text("ID"), .number("VERSION"), .text("ELEMENT"), .text("VARIABLE"), .text("TYPE"),
        ])
        for user in self.report.users {
            let version = user.version.map { String($0) } ?? ""
            table.append([user.kind, user.id, version, user.elementID ?? "", user.variable ?? "", user.type])
        }
        return table.rows.isEmpty ? ["Nothing uses the type."] : table.lines(fitting: width)
    }

    private var misfits: [String] {
        let count = self.report.misfitCount
        var lines = ["Stored values: \(self.report.checkedValues) checked, \(count) would not fit."]
        for misfit in self.report.misfits {
            let place =
                misfit.kind == "object"
                ? "object \(misfit.collection ?? "")/\(misfit.name)"
                : "variable \(misfit.name) of instance \(misfit.instanceKey ?? "")"
            let errors = misfit.errors.map(TypesCommand.line).joined(separator: "; ")
            lines.append("  \(TerminalText.sanitized(place)): \(errors)")
        }
        let unlisted = count - Int64(self.report.misfits.count)
        return unlisted > 0 ? lines + ["  and \(unlisted) more"] : lines
    }
}
