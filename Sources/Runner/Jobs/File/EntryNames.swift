import JobKit

/// Keeps the files of an archive apart: a second `report.csv` becomes `report-2.csv`, and the job's log says so.
struct EntryNames {
    private let attempt: Attempt
    /// By their bytes, since strings in different Unicode forms are equal, but name different files.
    private var taken: Set<[UInt8]> = []
    /// The numbered names that each repeated one has yet to try.
    private var alternatives: [[UInt8]: AnyIterator<String>] = [:]

    init(_ attempt: Attempt) { self.attempt = attempt }

    mutating func claim(_ name: String) throws -> String {
        let key = Array(name.utf8)
        if taken.insert(key).inserted { return name }
        let others = alternatives[key] ?? AnyIterator(Overwrite.keepBoth.candidates(for: name).makeIterator())
        alternatives[key] = others
        while let other = others.next() {
            guard taken.insert(Array(other.utf8)).inserted else { continue }
            attempt.note("Another file is also named \(quoted(name)). It becomes \(quoted(other)).")
            return other
        }
        throw JobFailure.tooLarge("Too many files are named \(quoted(name)). Rename them")
    }
}
