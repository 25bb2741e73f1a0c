import Glibc
package import JSON
import JobSchema

/// A folder that jobs also use, or have used, on another machine.
package struct FolderMove: Sendable {
    private let folder: [String]
    /// It may have newer files.
    private let formerHost: String?
    /// New runs look for files there.
    private let homeHost: String?
    /// In seconds, by this machine's clock.
    private let time: Double

    /// Reads the API's form.
    package init(_ value: JSONValue) {
        var now = timespec()
        // The clock of files, which lags behind the exact one.
        clock_gettime(CLOCK_REALTIME_COARSE, &now)
        folder = AllowedFolders.names(in: value.objectValue?["folder"]?.stringValue ?? "")
        formerHost = value.objectValue?["formerHost"]?.stringValue
        homeHost = value.objectValue?["homeHost"]?.stringValue
        // The response has taken a moment, and a file of the first run after the move is hardly younger than that.
        time = now.seconds - Double(value.objectValue?["age"]?.int64Value ?? 0) / 1_000 - 2
    }

    private func covers(_ place: FilePlace) -> Bool {
        AllowedFolders.names(in: place.path).starts(with: folder) && !LocalPaths.isDropped(place.path)
    }

    fileprivate func warning(aboutWriting place: FilePlace) -> String? {
        guard let homeHost, covers(place) else { return nil }
        return "\(quoted(place.path)) is written on this machine, but other runs look for it on \(homeHost). "
            + "Use work:// or object://, or give the file trigger a 'collection'."
    }

    fileprivate func warning(about place: FilePlace) -> String? {
        guard let formerHost, covers(place) else { return nil }
        let advice = "Earlier jobs used this folder on \(formerHost). See 'thalweg runners homes'."
        guard let facts = place.facts else { return "\(quoted(place.path)) is not on this machine. \(advice)" }
        // Unlike the time of modification, that of the last change is new in a copy.
        guard facts.st_ctim.seconds < time else { return nil }
        return "\(quoted(place.path)) is older than the move to this machine, and may be out of date. \(advice)"
    }
}

extension FilePlace {
    /// Call it before reading a file or listing a folder.
    package func warnIfOutdated(_ attempt: Attempt) throws -> FilePlace {
        try warn(attempt) { $0.warning(about: self) }
    }

    /// Call it before writing a file.
    package func warnIfAway(_ attempt: Attempt) throws -> FilePlace {
        try warn(attempt) { $0.warning(aboutWriting: self) }
    }

    private func warn(_ attempt: Attempt, _ warning: (FolderMove) -> String?) throws -> FilePlace {
        guard let text = attempt.moves.compactMap(warning).first else { return self }
        attempt.warn(text, as: .folderMoved)
        try attempt.checkWarnings(hasMoreRows: true)
        return self
    }
}

extension timespec {
    fileprivate var seconds: Double { Double(tv_sec) + Double(tv_nsec) / 1e9 }
}
