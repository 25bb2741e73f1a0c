import Basics

/// A `multipart/form-data` body (RFC 7578) of files.
package struct MultipartForm: Equatable, Sendable {
    /// One file part; all are called `resources`.
    package struct File: Equatable, Sendable {
        package let name: String
        let content: [UInt8]

        package init(name: String, content: [UInt8]) {
            self.name = name
            self.content = content
        }
    }

    package let files: [File]
    package let tenantID: String?
    /// The ids of the processes that the deployment retires.
    package var retiring: [String] = []
    /// Further parts that are no files.
    package var fields: [File] = []

    package init(files: [File], tenantID: String?) {
        self.files = files
        self.tenantID = tenantID
    }

    /// A boundary that occurs in none of the files: a fixed word followed by the first free number.
    var boundary: String {
        var number = 0
        while true {
            let candidate = "thalweg-boundary-\(number)"
            let isTaken = (self.files + self.fields).contains { Self.contains($0.content, Array(candidate.utf8)) }
            if !isTaken { return candidate }
            // Each taken number stands for at least 18 bytes in some file, so this ends.
            number += 1
        }
    }

    func encoded(boundary: String) -> (contentType: String, body: [UInt8]) {
        var form = MultipartWriter(boundary: boundary)
        if let tenantID { form.add("tenantId", Array(tenantID.utf8)) }
        for id in self.retiring { form.add("retire", Array(id.utf8)) }
        for field in self.fields { form.add(field.name, field.content) }
        for file in self.files {
            form.add("resources", filename: file.name, type: "application/octet-stream", file.content)
        }
        return (form.contentType, form.finish())
    }

    private static func contains(_ content: [UInt8], _ pattern: [UInt8]) -> Bool {
        guard let first = pattern.first, content.count >= pattern.count else { return false }
        var index = 0
        let last = content.count - pattern.count
        while index <= last {
            if content[index] == first, content[index..<(index + pattern.count)].elementsEqual(pattern) { return true }
            index += 1
        }
        return false
    }
}
