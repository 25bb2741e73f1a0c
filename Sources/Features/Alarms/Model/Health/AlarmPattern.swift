import Basics

/// Tells the patterns of channels and silences that no alarm can match.
///
/// A process names its alarm freely, so any word could be a source. Such a name counts only as `process:NAME`.
package struct AlarmPattern {
    private let kinds: AlarmKinds
    /// The sources of the kinds that have no form of their own. Advice names the first.
    private let machineSources: [String]

    package init(_ kinds: AlarmKinds) {
        self.kinds = kinds
        self.machineSources = ["node-#", "cluster"] + kinds.all.flatMap(\.parts)
    }

    /// In a form, `#` stands for a number and a final `?` for any name.
    private var forms: [String] {
        let all = self.kinds.all
        let sources = Set(all.flatMap(self.sources)).subtracting(["?"]).sorted()
        let ids = all.flatMap { kind in self.sources(of: kind).map { "\(kind.name):\($0)" } }
        return all.map(\.name) + sources + ids
    }

    private func sources(of kind: AlarmKind) -> [String] { kind.source.map { [$0] } ?? self.machineSources }

    /// Why the pattern matches no alarm, with the remedy; nil if it can match one.
    package func objection(to pattern: String) -> String? {
        let isOpen = pattern.last == "*"
        let fixed = isOpen ? pattern.dropLast() : pattern[...]
        if Finding.isPattern(pattern), forms.contains(where: { fits(fixed, $0, isOpen: isOpen) }) { return nil }
        return "'\(pattern.prefix(130))' names no kind, source or id of an alarm. \(advice(for: fixed, isOpen: isOpen))"
    }

    private func advice(for text: Substring, isOpen: Bool) -> String {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        if parts.count == 2, let kind = self.kinds[parts[0]] {
            let source = sources(of: kind)[0].replacing("#", with: "NUMBER").replacing("?", with: "NAME")
            return "Write it like '\(kind.name):\(source)', as 'thalweg alarms' shows it"
        }
        let forms = self.forms
        var names = forms.filter { !$0.contains { "#?:".contains($0) } }
        if isOpen, parts.count == 1 {
            // What stands before a hyphen, as in `backup-*`.
            let stems = forms.compactMap { form in form.firstIndex(of: "-").map { String(form[...$0]) } }
            names = Set(names + stems.filter { !$0.contains(":") }).sorted()
        }
        let rest = (parts.count == 2 ? ":\(parts[1])" : "") + (isOpen ? "*" : "")
        let nearest = NearestWord.all(to: parts[0], among: names).map { "'\($0)\(rest)'" }
        let hint = nearest.isEmpty ? "See docs/runbook.md." : "Did you mean \(nearest.joined(separator: " or "))?"
        return "\(hint) For an alarm that a process raises, write 'process:NAME'"
    }

    /// - Parameter isOpen: whether the text need only be the form's beginning.
    private func fits(_ text: Substring, _ form: String, isOpen: Bool) -> Bool {
        var rest = text
        for symbol in form {
            guard let next = rest.first else { return isOpen }
            switch symbol {
            case "?": return Finding.isName(String(rest))
            case "#" where next.isNumber: rest = rest.drop(while: \.isNumber)
            case next: rest.removeFirst()
            default: return false
            }
        }
        return rest.isEmpty
    }
}

extension AlarmRoute {
    /// Why the channel may miss the alarms that it is meant for; nil if each of its patterns can match.
    package func objection(among kinds: AlarmKinds) -> String? {
        let first = self.patterns.lazy.compactMap(AlarmPattern(kinds).objection).first
        return first.map { "In 'match' of the channel '\(self.channel)', \($0)" }
    }
}
