/// A run that an alarm is about. It is looked up for each notification, and not stored with the alarm, whose readers
/// may not be allowed to see the run.
package struct RunTrouble: Hashable, Sendable {
    private static let textLimit = 1_000

    private let what: String
    private let why: String
    let instance: Int64?

    /// The texts may come from outside, so they become single lines of a limited length.
    package init(_ what: String, because why: String, instance: Int64?) {
        func line(_ text: String) -> String {
            let scalars = text.unicodeScalars.prefix(Self.textLimit).map { scalar in
                let isBreaking = [.control, .lineSeparator, .paragraphSeparator]
                    .contains(scalar.properties.generalCategory)
                return isBreaking ? " " : String(scalar)
            }
            return scalars.joined() + (text.unicodeScalars.count > Self.textLimit ? "…" : "")
        }
        (self.what, self.why, self.instance) = (line(what), line(why), instance)
    }

    /// The run's page, which leads on to that of an instance if the process is no bundle.
    func link(in console: String?) -> String? {
        guard let console, let instance else { return nil }
        return "\(console)\(console.last == "/" ? "" : "/")#/run/\(instance)"
    }

    func lines(linkingTo console: String?) -> [String] {
        [what.isEmpty ? nil : what, why.isEmpty ? nil : "Reason: \(why)", link(in: console).map { "Run: \($0)" }]
            .compactMap { $0 }
    }
}
