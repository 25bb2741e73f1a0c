import BPMNParsing
import Basics
import CYaml

/// Why a file could not be read as YAML. Reading stops at the first one.
struct YAMLFailure: Error {
    var rule = ValidationRule.yamlNotWellFormed
    var line = 1
    var column = 1
    var message: String
    var advice: String
    /// Whether libyaml has refused it.
    var isSyntax = false
}

/// Reads one YAML document from the events of libyaml, without recursion. Limits count an alias as what it stands for,
/// so nothing that walks the tree can be made to do more work than they allow.
struct YAMLReader {
    /// The limits of a file; by default, those of a bundle.
    struct Limits {
        var bytes = BundleLimits.fileBytes
        var nodes = BundleLimits.nodes
    }

    /// A node, and how much it counts against the limits.
    private struct Weighed {
        var node: YAMLNode
        var nodes = 1
        var bytes = 0
        var depth = 1
    }

    /// A list or a mapping whose end is still to come.
    private struct Open {
        var head: Weighed
        var anchor: String?
        var children: [YAMLNode] = []
    }

    private let limits: Limits
    private var open: [Open] = []
    private var anchors: [String: Weighed] = [:]
    private var root: YAMLNode?
    private var nodeCount = 0
    private var byteCount = 0
    private var place = (line: 1, column: 1)

    private init(_ limits: Limits = Limits()) { self.limits = limits }

    static func read(_ file: [UInt8], limits: Limits = Limits()) throws(YAMLFailure) -> YAMLNode {
        guard file.count <= limits.bytes else {
            throw YAMLReader().excess("a file of at most \(limits.bytes) bytes")
        }
        let text = file.dropFirst(file.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0)
        // The parser keeps pointers to the input and to itself. An empty buffer needs an address, too.
        let input = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: text.count + 1)
        let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
        defer {
            yaml_parser_delete(parser)
            parser.deallocate()
            input.deallocate()
        }
        _ = input.initialize(fromContentsOf: text)
        precondition(yaml_parser_initialize(parser) == 1, "out of memory")
        yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING)
        yaml_parser_set_input_string(parser, input.baseAddress, text.count)
        var reader = YAMLReader(limits)
        while true {
            var event = yaml_event_t()
            guard yaml_parser_parse(parser, &event) == 1 else { throw Self.failure(of: parser.pointee, in: text) }
            defer { yaml_event_delete(&event) }
            if event.type == YAML_STREAM_END_EVENT { break }
            try reader.take(event)
        }
        return reader.root ?? reader.node(.scalar("", isPlain: true))
    }

    private static func failure(of parser: yaml_parser_t, in text: ArraySlice<UInt8>) -> YAMLFailure {
        let problem = parser.problem.map { String(cString: $0) } ?? "an unknown problem"
        // It looks ahead, and so may reach a limit of its own before ours.
        if problem.hasPrefix("Maximum nesting") {
            var reader = YAMLReader()
            reader.place = (parser.problem_mark.line + 1, parser.problem_mark.column + 1)
            return reader.tooDeep
        }
        var failure = YAMLFailure(
            line: parser.problem_mark.line + 1,
            column: parser.problem_mark.column + 1,
            message: "The file is not valid YAML: \(problem).",
            advice: "Check the indentation. Put a value in single quotes if it contains ': ' or ' #', or stands "
                + "between braces or brackets."
        )
        failure.isSyntax = parser.error != YAML_READER_ERROR
        if !failure.isSyntax {
            failure.line = text.prefix(parser.problem_offset).count { $0 == UInt8(ascii: "\n") } + 1
            failure.advice = "Save the file in UTF-8, without control characters."
        }
        return failure
    }

    private mutating func take(_ event: yaml_event_t) throws(YAMLFailure) {
        func text(_ pointer: UnsafeMutablePointer<UInt8>?) -> String? { pointer.map { String(cString: $0) } }
        self.place = (event.start_mark.line + 1, event.start_mark.column + 1)
        switch event.type {
        case YAML_DOCUMENT_START_EVENT where self.root != nil:
            throw self.failure("The file has more than one document.", "Give each bundle a file of its own.")
        case YAML_SCALAR_EVENT:
            let scalar = event.data.scalar
            try self.refuse(tag: text(scalar.tag))
            let value = String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self)
            guard value.unicodeScalars.allSatisfy(XMLText.canHold) else {
                throw self.failure("The text has a control character.", "Remove its escape sequence.")
            }
            let node = self.node(.scalar(value, isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE))
            let weighed = Weighed(node: node, bytes: scalar.length)
            try self.count(weighed)
            self.add(weighed, anchor: text(scalar.anchor))
        case YAML_ALIAS_EVENT:
            let name = text(event.data.alias.anchor) ?? ""
            guard let known = self.anchors[name] else {
                let message = "The anchor \(quoted("&" + name)) is not defined before its alias."
                throw self.failure(message, "Put a value that begins with '*' in quotes.")
            }
            try self.count(known)
            self.add(known, anchor: nil)
        case YAML_SEQUENCE_START_EVENT:
            let start = event.data.sequence_start
            try self.begin(.list([]), anchor: text(start.anchor), tag: text(start.tag))
        case YAML_MAPPING_START_EVENT:
            let start = event.data.mapping_start
            try self.begin(.mapping([]), anchor: text(start.anchor), tag: text(start.tag))
        case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: self.end()
        default: break
        }
    }

    private mutating func begin(_ content: YAMLNode.Content, anchor: String?, tag: String?) throws(YAMLFailure) {
        try self.refuse(tag: tag)
        let head = Weighed(node: self.node(content))
        try self.count(head)
        self.open.append(Open(head: head, anchor: anchor))
    }

    private mutating func end() {
        guard var last = self.open.popLast() else { return }
        let children = last.children
        last.head.node.content =
            last.head.node.items != nil
            ? .list(children)
            : .mapping(
                stride(from: 1, to: children.count, by: 2).map { .init(key: children[$0 - 1], value: children[$0]) }
            )
        self.add(last.head, anchor: last.anchor)
    }

    private mutating func add(_ child: Weighed, anchor: String?) {
        if let anchor { self.anchors[anchor] = child }
        guard let last = self.open.indices.last else {
            self.root = child.node
            return
        }
        self.open[last].children.append(child.node)
        self.open[last].head.nodes += child.nodes
        self.open[last].head.bytes += child.bytes
        self.open[last].head.depth = max(self.open[last].head.depth, child.depth + 1)
    }

    private mutating func count(_ weighed: Weighed) throws(YAMLFailure) {
        self.nodeCount += weighed.nodes
        self.byteCount += weighed.bytes
        if self.nodeCount > self.limits.nodes { throw self.excess("at most \(self.limits.nodes) keys and values") }
        if self.byteCount > self.limits.bytes {
            throw self.excess("at most \(self.limits.bytes) bytes of text")
        }
        if self.open.count + weighed.depth > BundleLimits.depth { throw self.tooDeep }
    }

    private var tooDeep: YAMLFailure { self.excess("at most \(BundleLimits.depth) levels of nesting") }

    private func refuse(tag: String?) throws(YAMLFailure) {
        guard let tag else { return }
        let message = "Tags such as \(quoted(tag)) are not supported."
        throw self.failure(message, "Remove it. Put a value that begins with '!' in quotes.")
    }

    private func node(_ content: YAMLNode.Content) -> YAMLNode {
        YAMLNode(content: content, line: self.place.line, column: self.place.column)
    }

    private func failure(_ message: String, _ advice: String) -> YAMLFailure {
        YAMLFailure(line: self.place.line, column: self.place.column, message: message, advice: advice)
    }

    private func excess(_ limit: String) -> YAMLFailure {
        var failure = self.failure(
            "The file exceeds a limit: it may have \(limit).",
            "Move data into files and steps into bundles that this one calls. An alias counts as what it stands for."
        )
        failure.rule = .bundleTooLarge
        return failure
    }
}
