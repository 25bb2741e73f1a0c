/// A kind of job that runners do, with the names of its arguments (docs/reference/jobs.md). Their values are the
/// runner's to check: most are known only then.
struct BuiltInJob: Sendable {
    static let typePrefix = "thalweg:"

    var kind: String
    var about: String
    var arguments: [Field]
    /// The argument that a scalar in the place of all of them stands for, and the one that a list does.
    var short: (text: String?, list: String?) = (nil, nil)

    var field: Field {
        let forms: [Shape?] = [
            self.short.text.map { _ in .text }, self.short.list.map { _ in .list(.anything) }, .object(self.arguments),
        ]
        return Field(self.kind, .either(forms.compactMap { $0 }), self.about)
    }

    static let all = [
        BuiltInJob(
            kind: "shell",
            about: "Runs a script (a text) or a program with its arguments (a list).",
            arguments: Self.oneOf("command script")
                + Self.optional("arguments input env directory exitCodes limits connection")
                + [Self.choice("output", "text lines json none")],
            short: ("script", "command")
        ),
        BuiltInJob(
            kind: "http",
            about: "Sends an HTTP request.",
            arguments: Self.oneOf("url connection") + Self.optional("method query headers body accept paging saveTo"),
            short: ("url", nil)
        ),
        BuiltInJob(
            kind: "file",
            about: "Reads, writes, moves, copies, deletes, lists, hashes or archives files.",
            arguments: [Self.choice("action", "read write copy move delete list hash archive extract").required]
                + Self.oneOf("path paths")
                + Self.optional("to content format encoding overwrite pattern algorithm maxMegabytes")
        ),
        BuiltInJob(
            kind: "transform",
            about: "Converts, checks, filters and maps rows.",
            arguments: Self.oneOf("from expression", shapes: ["from": Self.source])
                + [Field("schema", Self.orExpression(.map(keys: nil, Self.rowField))), Field("to", Self.target)]
                + Self.optional("where map variables maxErrors") + [Self.choice("onError", "fail skip")]
        ),
        BuiltInJob(
            kind: "object",
            about: "Puts, gets, queries or deletes objects.",
            arguments: [Self.choice("action", "put get query delete").required] + Self.oneOf("collection document")
                + Self.optional("name version value text path contentType metadata timeToLive ifMatch")
                + Self.optional("overwrite saveTo filter sort limit")
        ),
        BuiltInJob(
            kind: "message",
            about: "Publishes a message.",
            arguments: Self.oneOf("name") + Self.optional("correlationKey variables timeToLive"),
            short: ("name", nil)
        ),
        BuiltInJob(
            kind: "start",
            about: "Starts a bundle or process, and does not wait for it.",
            arguments: Self.oneOf("process") + Self.optional("version variables"),
            short: ("process", nil)
        ),
        BuiltInJob(
            kind: "alarm",
            about: "Raises or clears an alarm.",
            arguments: Self.oneOf("name") + Self.optional("summary")
                + [Self.choice("action", "raise clear"), Self.choice("severity", "info warning critical")],
            short: ("name", nil)
        ),
        BuiltInJob(
            kind: "lock",
            about: "Takes or releases a lock or a semaphore.",
            arguments: Self.oneOf("name") + Self.optional("permits holder timeToLive")
                + [Self.choice("action", "acquire release")],
            short: ("name", nil)
        ),
    ]

    private static let rowFormat = Self.optional("format encoding delimiter header columns lineEnd element root")
    private static let source = Self.orExpression(.object(Self.oneOf("file text rows") + Self.rowFormat))
    private static let target = Self.orExpression(.object(Self.optional("file overwrite") + Self.rowFormat))
    private static let rowField = Self.orExpression(
        .object([Self.choice("type", "string number integer boolean date")] + Self.optional("required decimal check"))
    )

    private static func orExpression(_ shape: Shape) -> Shape { .either([shape, .pattern(.expression)]) }

    private static func optional(_ names: String) -> [Field] {
        names.split(separator: " ").map { Field(String($0), .anything) }
    }

    private static func oneOf(_ names: String, shapes: [String: Shape] = [:]) -> [Field] {
        names.split(separator: " ").map { Field(String($0), shapes[String($0)] ?? .anything, group: names) }
    }

    private static func choice(_ name: String, _ words: String) -> Field {
        Field(name, .computed(.words(words.split(separator: " ").map(String.init))))
    }
}
