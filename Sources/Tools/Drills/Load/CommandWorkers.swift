import Basics
import JSON
import ProcessKit

/// Real `thalweg work` processes for the model `command`, and the delays of their jobs. They keep their default
/// timeout of five minutes, so a job that is stuck until then cannot go unnoticed.
enum CommandWorkers {
    static let type = "drill-command"

    /// Starts a worker that exits when its standard input closes.
    ///
    /// - Parameter addresses: its own node first.
    static func start(_ executable: String, addresses: [String], files: String) throws -> ChildProcess {
        let worker = [executable, "work", Self.type, "--exec", "true", "--url", addresses.joined(separator: ",")]
        return try ChildProcess(
            ["/bin/sh", "-c", #""$@" & read -r line; kill -9 $!"#, "sh"] + worker,
            input: .pipe,
            output: .file("\(files).output"),
            errors: "\(files).errors"
        )
    }

    /// The seconds from each job's creation to its completion, by the cluster's clock. Infinite for one that is open.
    static func delays(at address: HTTPAddress) throws -> [Double] {
        try SearchReader(address: address).all("jobs", filter: ["type": .string(Self.type)], sort: "jobKey").map {
            job in
            guard let created = Self.seconds(job.text("creationTime")), let ended = Self.seconds(job.text("endTime"))
            else { return .infinity }
            return ended - created
        }
    }

    /// Reads a time of the API, such as `2027-01-31T12:00:00.250Z`.
    static func seconds(_ text: String) -> Double? {
        let parts = text.split { "-T:Z".contains($0) }.compactMap { Double($0) }
        guard parts.count == 6 else { return nil }
        let days = CivilDate.days(year: Int64(parts[0]), month: Int(parts[1]), day: Int(parts[2]))
        return Double(days * CivilDate.secondsPerDay) + parts[3] * 3_600 + parts[4] * 60 + parts[5]
    }
}
