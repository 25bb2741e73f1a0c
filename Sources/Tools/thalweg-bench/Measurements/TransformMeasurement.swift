import Glibc
import JSON
import ProcessKit

/// Work on the file `orders.csv` that both a transform and Miller can do.
struct RowWork {
    let id: String
    /// With `#` for the number of rows.
    let title: String
    /// It writes `thalweg.csv`.
    let step: String
    /// Miller's arguments before the file, for a folder.
    let miller: (String) -> [String]
    /// The aim for the processor time.
    let millerShare: Double
    /// Gets the number of rows and the folder, and returns how many rows the result must have.
    let writeInput: (Int, String) throws -> Int
}

/// A typed transform of a large CSV file, compared with Miller doing the same work on the same file.
extension JobsMeasurement {
    func transform(rows: Int, _ report: inout Report) throws {
        // Miller infers the numbers by itself, and checks neither the dates nor the booleans.
        let miller = [
            "--csv", "filter", "$count > 1", "then", "put", "$total = $net * $count", "then", "cut", "-o", "-f",
            "id,name,day,paid,total",
        ]
        let work = RowWork(
            id: "jobs.transform",
            title: "Typed transform of # CSV rows",
            step: """
                transform: {from: {file: orders.csv}, to: {file: thalweg.csv}, schema: {id: {type: integer, \
                required: true}, net: {type: number}, count: {type: integer}, day: {type: date}, \
                paid: {type: boolean}}, where: "count > 1", \
                map: "{id: id, name: name, day: day, paid: paid, total: net * count}"}
                """,
            miller: { _ in miller },
            millerShare: 0.5,
            writeInput: Self.writeOrders
        )
        try self.compare(work, rows: rows, &report)
    }

    func compare(_ work: RowWork, rows: Int, _ report: inout Report) throws {
        let count = self.options.scaled(rows)
        let few = try self.time(work, count, rounds: 3)
        let many = try self.time(work, 10 * count, rounds: 1)
        let title = work.title.replacing("#", with: Unit.count.text(Double(count))) + ", processor time"
        var time = Measurement(
            id: work.id,
            title: title,
            medianOf: few.own.map { $0 * 1e3 },
            unit: .milliseconds
        )
        time.add("ten times the rows", many.own[0] * 1e3, .milliseconds)
        report.add(time)
        if few.miller.isEmpty {
            report.omit("\(work.id).miller", "Miller is not installed; install the package miller")
        } else {
            let ratios = zip(few.own, few.miller).map { $0 / max($1, 0.001) }
            var ratio = Measurement(
                id: "\(work.id).miller",
                title: "The same, against Miller",
                medianOf: ratios,
                unit: .ratio
            )
            ratio.aim = Aim(direction: .atMost, limit: work.millerShare)
            ratio.add("Miller", few.miller.sorted()[1] * 1e3, .milliseconds)
            ratio.add("ten times the rows", many.own[0] / max(many.miller[0], 0.001), .ratio)
            report.add(ratio)
        }
        var memory = Measurement(
            id: "\(work.id).memory",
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
    private func time(_ work: RowWork, _ count: Int, rounds: Int) throws -> (
        own: [Double], miller: [Double], megabytes: Double
    ) {
        try self.withRunner { files, client, _, runner in
            defer { Files.removeTree(files) }
            let kept = try work.writeInput(count, files)
            let facts = ProcessFacts(processID: runner)
            let hasMiller = (try? CommandResult.require(["mlr", "--version"])) != nil
            var (own, miller) = ([Double](), [Double]())
            for _ in 0..<rounds {
                let before = facts.processorSeconds
                _ = try Self.run(work.step, client)
                own.append(facts.processorSeconds - before)
                if hasMiller { miller.append(try Self.timeMiller(work, in: files)) }
            }
            for name in hasMiller ? ["thalweg", "miller"] : ["thalweg"] {
                let lines = try CommandResult.require(["wc", "-l", "\(files)/\(name).csv"]).output.prefix { $0 != " " }
                guard Int(lines) == kept + 1 else { throw BenchError("\(name) wrote \(lines) lines, not \(kept + 1)") }
            }
            return (own, miller, Double(facts.peakResidentBytes ?? 0) / 1e6)
        }
    }

    /// - Returns: how many rows pass the filter.
    private static func writeOrders(_ count: Int, in files: String) throws -> Int {
        try Self.writeRows(count, header: "id,name,town,net,count,day,paid", to: "\(files)/orders.csv") { row in
            let name = row % 10 == 0 ? "\"Müller, Söhne & Co. \(row % 89)\"" : "Article number \(row % 9_973)"
            let day = "2026-\(10 + row % 3)-\(10 + row % 19)"
            let net = "\(row % 997).\(10 + row % 90)"
            return "\(row),\(name),Town \(row % 211),\(net),\(1 + row % 5),\(day),\(row % 3 == 0)"
        }
        return count - count / 5
    }

    static func writeRows(_ count: Int, header: String, to path: String, _ line: (Int) -> String) throws {
        let file = try Files.openToAppend(path)
        defer { close(file) }
        var text = header + "\n"
        for row in 1...count {
            text += line(row) + "\n"
            if row % 10_000 == 0 || row == count {
                try Files.append(Array(exchange(&text, with: "").utf8), to: file, path: path)
            }
        }
    }

    private static func timeMiller(_ work: RowWork, in files: String) throws -> Double {
        func childSeconds() -> Double {
            var spent = tms()
            times(&spent)
            return Double(spent.tms_cutime + spent.tms_cstime) / Double(sysconf(Int32(_SC_CLK_TCK)))
        }
        unlink("\(files)/miller.csv")
        let before = childSeconds()
        let arguments = ["mlr"] + work.miller(files) + ["\(files)/orders.csv"]
        let process = try ChildProcess(arguments, output: .file("\(files)/miller.csv"), errors: "\(files)/miller.log")
        guard try process.wait(seconds: 1_800) == 0 else { throw BenchError("Miller failed") }
        return childSeconds() - before
    }
}
