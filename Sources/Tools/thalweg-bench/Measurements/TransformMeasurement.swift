import Glibc
import JSON
import ProcessKit

/// A typed transform of a large CSV file, compared with Miller doing the same work on the same file.
extension JobsMeasurement {
    private static let step = """
        transform: {from: {file: orders.csv}, to: {file: thalweg.csv}, schema: {id: {type: integer, required: true}, \
        net: {type: number}, count: {type: integer}, day: {type: date}, paid: {type: boolean}}, where: "count > 1", \
        map: "{id: id, name: name, day: day, paid: paid, total: net * count}"}
        """
    /// Miller infers the numbers by itself, and checks neither the dates nor the booleans.
    private static let miller = [
        "mlr", "--csv", "filter", "$count > 1", "then", "put", "$total = $net * $count", "then", "cut", "-o", "-f",
        "id,name,day,paid,total",
    ]

    func transform(_ report: inout Report) throws {
        let count = self.options.scaled(1_000_000)
        let (few, many) = (try self.transform(count, rounds: 3), try self.transform(10 * count, rounds: 1))
        let title = "Typed transform of \(Unit.count.text(Double(count))) CSV rows, processor time"
        var time = Measurement(
            id: "jobs.transform",
            title: title,
            medianOf: few.own.map { $0 * 1e3 },
            unit: .milliseconds
        )
        time.add("ten times the rows", many.own[0] * 1e3, .milliseconds)
        report.add(time)
        if few.miller.isEmpty {
            report.omit("jobs.transform.miller", "Miller is not installed; install the package miller")
        } else {
            let ratios = zip(few.own, few.miller).map { $0 / max($1, 0.001) }
            var ratio = Measurement(
                id: "jobs.transform.miller",
                title: "The same, against Miller",
                medianOf: ratios,
                unit: .ratio
            )
            ratio.aim = Aim(direction: .atMost, limit: 0.5)
            ratio.add("Miller", few.miller.sorted()[1] * 1e3, .milliseconds)
            ratio.add("ten times the rows", many.own[0] / max(many.miller[0], 0.001), .ratio)
            report.add(ratio)
        }
        var memory = Measurement(
            id: "jobs.transform.memory",
            title: "Peak memory of the runner, for ten times the rows",
            value: many.megabytes / few.megabytes,
            unit: .ratio
        )
        memory.aim = Aim(direction: .atMost, limit: 1.25)
        memory.add("fewer rows", few.megabytes, .megabytes)
        memory.add("more rows", many.megabytes, .megabytes)
        report.add(memory)
    }

    /// - Returns: the processor seconds of each round, and the runner's peak memory.
    private func transform(_ count: Int, rounds: Int) throws -> (own: [Double], miller: [Double], megabytes: Double) {
        try self.withRunner { files, client, _, runner in
            defer { Files.removeTree(files) }
            let kept = try Self.writeOrders(count, to: "\(files)/orders.csv")
            let facts = ProcessFacts(processID: runner)
            let hasMiller = (try? CommandResult.require(["mlr", "--version"])) != nil
            var (own, miller) = ([Double](), [Double]())
            for _ in 0..<rounds {
                let before = facts.processorSeconds
                _ = try Self.run(Self.step, client)
                own.append(facts.processorSeconds - before)
                if hasMiller { miller.append(try Self.timeMiller(in: files)) }
            }
            for name in hasMiller ? ["thalweg", "miller"] : ["thalweg"] {
                let lines = try CommandResult.require(["wc", "-l", "\(files)/\(name).csv"]).output.prefix { $0 != " " }
                guard Int(lines) == kept + 1 else { throw BenchError("\(name) wrote \(lines) lines, not \(kept + 1)") }
            }
            return (own, miller, Double(facts.peakResidentBytes ?? 0) / 1e6)
        }
    }

    /// - Returns: how many rows pass the filter.
    private static func writeOrders(_ count: Int, to path: String) throws -> Int {
        let file = try Files.openToAppend(path)
        defer { close(file) }
        var text = "id,name,town,net,count,day,paid\n"
        for row in 1...count {
            let name = row % 10 == 0 ? "\"Müller, Söhne & Co. \(row % 89)\"" : "Article number \(row % 9_973)"
            let day = "2026-\(10 + row % 3)-\(10 + row % 19)"
            text +=
                "\(row),\(name),Town \(row % 211),\(row % 997).\(10 + row % 90),\(1 + row % 5),\(day),\(row % 3 == 0)\n"
            if row % 10_000 == 0 || row == count {
                try Files.append(Array(exchange(&text, with: "").utf8), to: file, path: path)
            }
        }
        return count - count / 5
    }

    private static func timeMiller(in files: String) throws -> Double {
        func childSeconds() -> Double {
            var spent = tms()
            times(&spent)
            return Double(spent.tms_cutime + spent.tms_cstime) / Double(sysconf(Int32(_SC_CLK_TCK)))
        }
        unlink("\(files)/miller.csv")
        let before = childSeconds()
        let arguments = Self.miller + ["\(files)/orders.csv"]
        let process = try ChildProcess(arguments, output: .file("\(files)/miller.csv"), errors: "\(files)/miller.log")
        guard try process.wait(seconds: 1_800) == 0 else { throw BenchError("Miller failed") }
        return childSeconds() - before
    }
}
