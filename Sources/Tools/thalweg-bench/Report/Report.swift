import JSON

/// Everything one run has measured.
struct Report {
    /// Raised when a member of the JSON form changes its meaning.
    static let formatVersion = 1

    let machine: MachineFacts
    let isQuick: Bool
    private(set) var measurements: [Measurement] = []
    /// What could not be measured here, and why.
    private(set) var omissions: [(id: String, reason: String)] = []

    init(machine: MachineFacts, isQuick: Bool) {
        self.machine = machine
        self.isQuick = isQuick
    }

    mutating func add(_ measurement: Measurement) {
        self.measurements.append(measurement)
        Progress.line("\(measurement.title): \(measurement.unit.text(measurement.value))")
    }

    /// Records that a measurement was skipped, so that it is not mistaken for one that was not requested.
    mutating func omit(_ id: String, _ reason: String) {
        self.omissions.append((id, reason))
        Progress.line("NOT MEASURED: \(id): \(reason)")
    }

    // MARK: For people

    func table() -> String {
        let rows = self.measurements.map { measurement in
            [
                measurement.title, measurement.unit.text(measurement.value), Self.aimText(measurement),
                Self.metText(measurement),
            ]
        }
        let aligned = Self.aligned([["measurement", "value", "aim", "met"]] + rows, numbers: 1...2)
        var lines = Array(aligned.prefix(2))
        for (line, measurement) in zip(aligned.dropFirst(2), self.measurements) {
            lines.append(line)
            lines += Self.detailLines(measurement.details)
        }
        for omission in self.omissions { lines.append("NOT MEASURED: \(omission.id): \(omission.reason)") }
        lines += [""] + self.machineLines()
        return lines.joined(separator: "\n")
    }

    private static func aimText(_ measurement: Measurement) -> String {
        guard let aim = measurement.aim else { return "-" }
        return aim.sign + measurement.unit.text(aim.limit)
    }

    private static func metText(_ measurement: Measurement) -> String {
        guard let aim = measurement.aim else { return "-" }
        if aim.isMet(by: measurement.value) { return "yes" }
        let missed = "no (\(Unit.percent.text(aim.share(of: measurement.value) * 100)) of it)"
        guard let floor = aim.floor else { return missed }
        let side = aim.isFloorMet(by: measurement.value) ? "but" : "nor"
        return "\(missed), \(side) the floor of \(measurement.unit.text(floor))"
    }

    /// A line for each row, and a rule under the first.
    /// - Parameter rows: at least one, all of the same length.
    /// - Parameter numbers: the columns that hold numbers.
    static func aligned(_ rows: [[String]], numbers: ClosedRange<Int>) -> [String] {
        let widths = rows[0].indices.map { column in rows.map { $0[column].count }.max() ?? 0 }
        var lines = rows.map { Self.line($0, widths, numbers) }
        let gaps = 2 * (widths.count - 1)
        lines.insert(String(repeating: "-", count: widths.reduce(gaps, +)), at: 1)
        return lines
    }

    private static func line(_ cells: [String], _ widths: [Int], _ numbers: ClosedRange<Int>) -> String {
        var text = ""
        for (column, cell) in cells.enumerated() {
            let padding = String(repeating: " ", count: widths[column] - cell.count)
            // Numbers are right-aligned, text left-aligned.
            let isRight = numbers.contains(column)
            text += (column > 0 ? "  " : "") + (isRight ? padding + cell : cell + padding)
        }
        while text.last == " " { text.removeLast() }
        return text
    }

    private static func detailLines(_ details: [Measurement.Detail]) -> [String] {
        var lines: [String] = []
        var line = ""
        for detail in details {
            let text = "\(detail.name) \(detail.unit.text(detail.value))"
            if line.count + text.count > 90 {
                lines.append(line)
                line = ""
            }
            line += (line.isEmpty ? "    " : " · ") + text
        }
        return line.isEmpty ? lines : lines + [line]
    }

    private func machineLines() -> [String] {
        [
            "machine: \(self.machine.cores) cores, \(self.machine.processor), "
                + "\(Unit.megabytes.text(Double(self.machine.memoryBytes) / 1e6)) of memory",
            "system:  \(self.machine.kernel), data on \(self.machine.fileSystem)",
        ] + (self.isQuick ? ["a quick run: short measurements on little data; no basis for a claim"] : [])
    }

    // MARK: For programs

    func json() -> [UInt8] {
        var writer = JSONWriter(layout: .pretty)
        writer.beginObject()
        writer.member("formatVersion", Self.formatVersion)
        writer.member("isQuick", self.isQuick)
        writer.key("machine")
        writer.beginObject()
        writer.member("cores", self.machine.cores)
        writer.member("processor", self.machine.processor)
        writer.member("memoryBytes", self.machine.memoryBytes)
        writer.member("kernel", self.machine.kernel)
        writer.member("fileSystem", self.machine.fileSystem)
        writer.endObject()
        writer.array("measurements", self.measurements) { writer, measurement in Self.write(measurement, to: &writer) }
        if !self.omissions.isEmpty {
            writer.objects("omissions", self.omissions) { writer, omission in
                writer.member("id", omission.id)
                writer.member("reason", omission.reason)
            }
        }
        writer.endObject()
        return writer.bytes + [0x0A]
    }

    private static func write(_ measurement: Measurement, to writer: inout JSONWriter) {
        writer.beginObject()
        writer.member("id", measurement.id)
        writer.member("title", measurement.title)
        writer.member("value", double: measurement.value)
        writer.member("unit", measurement.unit.rawValue)
        if let aim = measurement.aim {
            writer.key("aim")
            writer.beginObject()
            writer.member("direction", aim.direction.rawValue)
            writer.member("limit", double: aim.limit)
            writer.member("isMet", aim.isMet(by: measurement.value))
            if let floor = aim.floor {
                writer.member("floor", double: floor)
                writer.member("isFloorMet", aim.isFloorMet(by: measurement.value))
            }
            writer.endObject()
        }
        writer.objects("details", measurement.details) { writer, detail in
            writer.member("name", detail.name)
            writer.member("value", double: detail.value)
            writer.member("unit", detail.unit.rawValue)
        }
        if !measurement.samples.isEmpty {
            writer.objects("samples", measurement.samples) { writer, sample in writer.member("value", double: sample) }
        }
        writer.endObject()
    }
}
