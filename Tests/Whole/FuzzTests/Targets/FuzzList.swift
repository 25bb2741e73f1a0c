import Foundation

/// What the driver of `scripts/fuzz` needs of the targets.
package enum FuzzList {
    package static var all: [(name: String, bytesLimit: Int, what: String)] {
        FuzzTarget.all.map { ($0.name, $0.bytesLimit, $0.what) }
    }

    /// Set once, before the first input, by the driver's only thread.
    nonisolated(unsafe) private static var current: FuzzTarget?

    /// Chooses the target; false if there is none of that name.
    package static func start(_ name: String) -> Bool {
        current = FuzzTarget.named(name)
        return current != nil
    }

    /// Processor time that one input may take, in microseconds. What the clock says would be the fault of whatever else
    /// the machine does.
    private static let timeLimit = 1_000_000

    /// Feeds one input. Stops the process when the decoder did what it must not do.
    package static func run(_ input: [UInt8]) {
        let begin = clock()
        if let problem = current?.run(input) { fatalError("finding: \(problem)") }
        let time = clock() - begin
        if time > timeLimit { fatalError("finding: \(time / 1_000) ms of processor time") }
    }

    /// Writes a target's seeds as files, and its words in libFuzzer's notation.
    package static func writeSeeds(of name: String, folder: String, dictionary: String) throws {
        guard let target = FuzzTarget.named(name) else { throw CocoaError(.fileNoSuchFile) }
        for (number, seed) in target.seeds().enumerated() {
            try Data(seed).write(to: URL(filePath: folder).appending(path: "seed-\(number)"))
        }
        // libFuzzer reads one quoted word a line. The words bring their own escapes for quotes and backslashes.
        let words = target.dictionary.map { word in
            word.unicodeScalars.map { $0 < " " ? String(format: "\\x%02x", $0.value) : String($0) }.joined()
        }
        try Data(words.map { "\"\($0)\"\n" }.joined().utf8).write(to: URL(filePath: dictionary))
    }
}
