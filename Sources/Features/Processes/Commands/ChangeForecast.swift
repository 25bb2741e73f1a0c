import CommandLineClient
import JSON

/// Formats the result of a dry run on a process instance.
enum ChangeForecast {
    static func lines(_ forecast: JSONValue, of key: KeyArgument) -> [String] {
        func ids(_ name: String) -> [String] { (forecast.member(name)?.arrayValue ?? []).compactMap(\.stringValue) }
        var lines = ["process instance \(key) would change like this; nothing was done:"]
        lines += ids("terminated").map { "  ends      \($0)" }
        lines += ids("activated").map { "  begins    \($0)" }
        for mapping in forecast.member("migrated")?.arrayValue ?? [] {
            lines.append("  becomes   \(mapping.text("sourceElementId")) -> \(mapping.text("targetElementId"))")
        }
        for incident in forecast.member("incidents")?.arrayValue ?? [] {
            lines.append("  incident  \(incident.text("elementId")): \(incident.text("errorMessage"))")
        }
        if forecast.member("endsProcessInstance")?.boolValue == true { lines.append("  the instance ends") }
        if lines.count == 1 { lines = ["nothing would change in process instance \(key)"] }
        return lines.map { TerminalText.sanitized($0) } + warnings(forecast)
    }

    static func warnings(_ forecast: JSONValue) -> [String] {
        (forecast.member("warnings")?.arrayValue ?? []).compactMap(\.stringValue).map {
            "Warning: \(TerminalText.sanitized($0))"
        }
    }
}
