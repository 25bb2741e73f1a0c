import Bundles
import CommandLineClient
import JSON

/// A YAML file with calendars and schedules, each under its name (docs/guides/schedules.md). The server checks the
/// definitions; here they only become JSON.
struct ScheduleFile {
    private static let byteLimit = 16 << 20
    /// An alias is written once and read many times.
    private static let valueLimit = 2_000_000

    let calendars: JSONObject
    let schedules: JSONObject

    /// - Parameter path: `-` for standard input.
    init(path: String) throws(ClientFailure) {
        let bytes =
            path == "-"
            ? try FileContents.readStandardInput(limit: Self.byteLimit)
            : try FileContents.read(path, limit: Self.byteLimit)
        let sections: JSONObject
        do {
            let value = try YAMLDocument.json(bytes, byteLimit: Self.byteLimit, valueLimit: Self.valueLimit)
            sections = value.objectValue ?? JSONObject()
        } catch {
            throw .usage("\(path == "-" ? "standard input" : path), line \(error.line): \(error.message)")
        }
        guard !sections.isEmpty, sections.keys.allSatisfy(["calendars", "schedules"].contains),
            sections.members.allSatisfy({ $0.value.isObject })
        else {
            throw .usage(
                "\(path) is not a schedule file: it must have only 'schedules' and 'calendars', each mapping names to "
                    + "definitions"
            )
        }
        self.calendars = sections["calendars"]?.objectValue ?? JSONObject()
        self.schedules = sections["schedules"]?.objectValue ?? JSONObject()
    }
}
