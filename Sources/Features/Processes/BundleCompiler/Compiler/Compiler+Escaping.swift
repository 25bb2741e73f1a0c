import BPMNParsing
import Basics
import JobSchema

/// Finds the templates among a job's arguments whose values need escaping.
extension Compiler {
    private static let shells: Set<Substring> = ["sh", "bash", "dash", "ash", "ksh", "zsh"]

    /// - Parameter job: all arguments of the job.
    mutating func planEscaping(of node: YAMLNode, as argument: JobArgument, in job: YAMLNode) {
        switch argument.syntax {
        case .url?: self.escapings[node.position] = .url
        case .body?: if node.isTemplate { self.escapings[node.position] = .body }
        case .path?:
            if case .map(.text) = argument.type {
                for entry in node.entries ?? [] { self.planEscaping(ofPaths: entry.value) }
            } else if case .map = argument.type {
                // The parts of a form are texts, unless they name a file.
                let parts = (node.entries ?? []).flatMap { $0.value.items ?? [$0.value] }
                for part in parts where part.entries != nil { self.planEscaping(ofPaths: part) }
            } else {
                self.planEscaping(ofPaths: node)
            }
        case .html? where node.isTemplate: self.escapings[node.position] = .html
        case .html? where node.isComputed:
            self.warn(
                at: node,
                "The HTML is computed, so a value in it can add markup. Write a text with ${{ }}, or use a template."
            )
        case .html?: break
        case .commandLine(let more)?:
            if node.isComputed, node.scalar?.contains("\"-c\"") == true { self.refuseComputedScript(at: node) }
            let words = (node.items ?? []) + (job[more]?.items ?? [])
            guard let script = Self.script(in: words), script.isComputed else { return }
            // ssh joins its arguments, and another shell parses them again.
            if script.isExpression || words.first.map(Self.program) == "ssh" {
                self.refuseComputedScript(at: script)
            } else {
                self.escapings[script.position] = .shell
            }
        case .template? where node.isTemplate:
            self.findings.add(
                .bundleValue,
                at: node,
                "A template may not contain '${{', because the value would become part of its markup.",
                advice: "Pass the value in 'data' and write {{name}}. For a dollar sign before a tag, write &#36;."
            )
        case .template? where node.isComputed:
            self.warn(at: node, "The template is computed, so a value in it can add markup. Pass values in 'data'.")
        case .template?: break
        case nil:
            if case .script = argument.type, node.isComputed, !node.isTemplate { self.refuseComputedScript(at: node) }
            if case .map(let inner) = argument.type {
                let each = JobArgument(argument.name, inner, "")
                for entry in node.entries ?? [] { self.planEscaping(of: entry.value, as: each, in: node) }
            }
            guard case .object(let members) = argument.type else { return }
            for member in members {
                if let value = node[member.name] { self.planEscaping(of: value, as: member, in: node) }
            }
        }
    }

    mutating func planEscaping(ofPaths node: YAMLNode) {
        if node.isTemplate { self.escapings[node.position] = .path }
        for inner in node.items ?? [node["path"], node["file"]].compactMap({ $0 }) { self.planEscaping(ofPaths: inner) }
    }

    private mutating func refuseComputedScript(at node: YAMLNode) {
        self.findings.add(
            .bundleValue,
            at: node,
            "The script is computed, so a value in it can run as a command.",
            advice: "Write a fixed script, pass values in 'arguments', and read them as \"$1\"."
        )
    }

    mutating func warn(at node: YAMLNode, _ text: String) {
        let warning = "\(self.findings.fileName):\(node.line): warning: \(text)"
        if !self.warnings.contains(warning) { self.warnings.append(warning) }
    }

    private static func program(_ word: YAMLNode) -> Substring { word.scalar?.split(separator: "/").last ?? "" }

    /// The word that a shell runs because of `-c`. The shell may follow a program like `env`, `sudo` or `timeout`.
    private static func script(in words: [YAMLNode]) -> YAMLNode? {
        for start in words.indices where Self.shells.contains(Self.program(words[start])) {
            var (rest, readsScript) = (words.dropFirst(start + 1), false)
            while let word = rest.first, !word.isComputed, let option = word.scalar,
                option.hasPrefix("-") || option.hasPrefix("+")
            {
                let letters = option.hasPrefix("--") ? "" : option
                readsScript = readsScript || letters.contains("c")
                let hasValue = letters.hasSuffix("o") || letters.hasSuffix("O") || option == "--rcfile"
                rest = rest.dropFirst(hasValue ? 2 : 1)
            }
            if readsScript { return rest.first }
        }
        return nil
    }
}

extension YAMLNode {
    var position: [Int] { [self.line, self.column] }

    /// Whether one expression gives all of it.
    fileprivate var isExpression: Bool {
        let text = (self.scalar ?? "")[...].trimmed
        return self.isComputed && !self.isTemplate
            || text.hasPrefix("${{") && text.firstRange(of: "}}")?.upperBound == text.endIndex
    }
}
