/// The types of files that are sent to others.
package enum MediaType {
    package static let unknown = "application/octet-stream"

    private static let office = "application/vnd.openxmlformats-officedocument."
    private static let byExtension: [Substring: String] = [
        "csv": "text/csv", "txt": "text/plain", "html": "text/html", "ics": "text/calendar", "json": "application/json",
        "xml": "application/xml", "pdf": "application/pdf", "zip": "application/zip", "png": "image/png",
        "jpg": "image/jpeg", "jpeg": "image/jpeg", "gif": "image/gif", "xlsx": office + "spreadsheetml.sheet",
        "docx": office + "wordprocessingml.document",
    ]

    /// Nil if the extension is not known.
    package static func of(file path: String) -> String? {
        path.lowercased().split(separator: ".").last.flatMap { byExtension[$0] }
    }

    package static func fileExtension(of type: String) -> String? {
        byExtension.filter { $0.value == type }.keys.max().map { String($0) }
    }
}
