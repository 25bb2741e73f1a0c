import BPMNParsing
import Bundles
import JSON
import JSONSchema
import XMLReading

/// The names by which a file or a setting refers to others. It may list more than is used, but misses only names that
/// are computed.
///
/// A search of the text would not do: a variable or form is often named like a process, and would keep it for ever.
struct Needs {
    /// The kind of a name that stands in an expression or an argument, where it can mean several kinds of things.
    static let word = ""
    /// The name that stands for every item of a kind.
    static let every = "*"
    static let service = "service"
    static let form = "form"
    static let signal = "signal"
    static let message = "message"

    private(set) var names: Set<ItemID> = []
    /// Those of the names that may mean an older version.
    private(set) var pinned: Set<ItemID> = []
    /// Whether events start it.
    private(set) var hasStartEvents = false
    /// The signals and messages that start it, and those that it sends.
    private(set) var startedBy: Set<ItemID> = []
    private(set) var sent: Set<ItemID> = []
    /// Bound to the version that was deployed with the model.
    private var bound: Set<ItemID> = []
    /// The kinds of which an expression chooses one.
    private var computedKinds: Set<String> = []

    /// An instance also has the data types of its start, and the files of its deployment, and may compute any name.
    var ofInstance: Needs {
        var needs = self
        needs.pinned.formUnion(bound.union(names.filter { $0.kind == Self.word }))
        needs.names.formUnion(computedKinds.map { ItemID($0, Self.every) })
        return needs
    }

    init(names: Set<ItemID> = []) { self.names = names }

    /// - Parameter content: as it is stored.
    init(ofFile content: [UInt8], _ id: ItemID) {
        switch id.kind {
        case ItemID.process: read(model: content)
        case Self.service: read(Self.document(content), key: "")
        case ItemID.file:
            guard let name = TypeName(fileName: id.name) else { return }
            let source = TypeSource(key: 0, name: name, content: content, imports: [])
            for other in (try? source.references()) ?? [] where other.name != name.name { add(word: "\(other)") }
        default: addVariables(in: String(decoding: content, as: UTF8.self))
        }
    }

    init(of setting: Setting) {
        read(setting.definition, key: "")
        if setting.definition.objectValue?["processDefinitionVersion"] != nil {
            pinned.formUnion(names.filter { $0.kind == ItemID.process })
        }
        if setting.kind == .connection { names.insert(ItemID(.connectionLimit, setting.name)) }
    }

    /// The names under which models find a description.
    static func services(in content: [UInt8], id: ItemID) -> Set<ItemID> {
        [id, ItemID(service, document(content).objectValue?["service"]?.stringValue ?? id.name)]
    }

    private static func document(_ yaml: [UInt8]) -> JSONValue {
        (try? YAMLDocument.json(yaml, byteLimit: yaml.count, valueLimit: yaml.count)) ?? .null
    }

    // MARK: Settings and service descriptions

    private static let kindsByKey = [
        "processDefinitionId": ItemID.process, "process": ItemID.process, "calendar": SettingKind.calendar.rawValue,
        "schedule": SettingKind.schedule.rawValue,
    ]

    private mutating func read(_ value: JSONValue, key: String) {
        for member in value.objectValue?.members ?? [] { read(member.value, key: member.key) }
        for item in value.arrayValue ?? [] { read(item, key: key) }
        guard let text = value.stringValue, !["description", "processes", "service", "name"].contains(key) else {
            return
        }
        if let kind = Self.kindsByKey[key] { names.insert(ItemID(kind, text)) } else { add(word: text) }
    }

    // MARK: Models

    private static let format: XMLFormat = {
        var format = XMLFormat.bpmn
        format.keepsText = { document, element in !["documentation", "bundle"].contains(document[element].name) }
        format.fileBytes = .max
        return format
    }()

    /// The attributes that link to something, as `element.attribute`, and the properties that templates write instead.
    private static let links = [
        "calledElement.processId": ItemID.process, "callActivity.calledElement": ItemID.process,
        "calledDecision.decisionId": ItemID.decision, "selection.decision": ItemID.decision,
        "thalweg:decision": ItemID.decision, "formDefinition.formId": form, "linkedResource.resourceId": ItemID.file,
        "serviceNode.description": service, "thalweg:service": service,
        "taskDefinition.type": SettingKind.jobTypeLimit.rawValue,
    ]

    /// Those whose plain value can be a name. Most others are ids of elements or names of variables.
    private static let values: Set = ["input.source", "input.type", "header.value", "itemDefinition.structureRef"]

    private mutating func read(model: [UInt8]) {
        guard let document = try? XMLReader.read(model, format: Self.format) else {
            // An earlier release may have accepted what this one cannot read.
            hasStartEvents = true
            addWords(in: String(decoding: model, as: UTF8.self))
            return addProcessesForWords()
        }
        for element in document.elements {
            addWords(in: element.text)
            for attribute in element.attributes {
                let isProperty = element.name == "property" && attribute.name == "value"
                let place = isProperty ? element["name"] ?? "" : "\(element.name).\(attribute.name)"
                if let kind = Self.links[place] {
                    add(link: attribute.value, kind: kind, binding: element["bindingType"])
                } else if Self.values.contains(place), !attribute.value.hasPrefix("=") {
                    add(word: attribute.value)
                }
                addWords(in: attribute.value)
            }
            if element.name == "genericNode" || element["name"] == "thalweg:pool" { computedKinds.insert(Self.service) }
            if Self.isEventStart(element, in: document) { hasStartEvents = true }
        }
        readEvents(in: document)
        // This job takes the id of a process as an argument.
        if hasJob("thalweg:start") { addProcessesForWords() }
    }

    private func hasJob(_ type: String) -> Bool { names.contains { $0.name == type || $0.name.hasPrefix(type + "@") } }

    private mutating func readEvents(in document: XMLDocument) {
        var declared: [String: String] = [:]
        for element in document.elements where element.name == Self.signal || element.name == Self.message {
            declared[element["id"] ?? ""] = element["name"]
        }
        for element in document.elements {
            let kind = element["signalRef"] == nil ? Self.message : Self.signal
            guard let reference = element[kind + "Ref"]?.split(separator: ":").last,
                let name = declared[String(reference)]
            else { continue }
            let ids = name.hasPrefix("=") ? Self.quotedTexts(in: name) : [name]
            let owners = [element.name, element.parent.map { document[$0].name } ?? ""]
            if Self.isEventStart(element, in: document) {
                startedBy.formUnion(ids.map { ItemID(kind, $0) })
            } else if owners.contains(where: ["intermediateThrowEvent", "endEvent", "sendTask"].contains) {
                sent.formUnion((Self.isComputed(name) ? [Self.every] : ids).map { ItemID(kind, $0) })
            }
        }
        guard hasJob("thalweg:message") else { return }
        sent.formUnion(names.filter { $0.kind == Self.word }.map { ItemID(Self.message, $0.name) })
    }

    /// Whether it is an expression, other than a string literal.
    private static func isComputed(_ value: String) -> Bool {
        let text = quotedTexts(in: value).first ?? ""
        return value.hasPrefix("=") && value.filter { !$0.isWhitespace } != "=\"\(text.filter { !$0.isWhitespace })\""
    }

    private static func isEventStart(_ element: XMLDocument.Element, in document: XMLDocument) -> Bool {
        if element["instantiate"] == "true" { return true }
        let isTrigger =
            element.name.lowercased().contains("eventdefinition")
            || element.name == "property" && element["name"] == "inbound.type"
        guard isTrigger, let parent = element.parent else { return false }
        let path = sequence(first: parent) { document[$0].parent }.map { document[$0].name }
        return path.drop { $0 != "startEvent" }.dropFirst().first == "process"
    }

    private mutating func add(link: String, kind: String, binding: String?) {
        let found = link.hasPrefix("=") ? Self.quotedTexts(in: link) : [link]
        if Self.isComputed(link) { computedKinds.insert(kind) }
        let ids = found.map { ItemID(kind, $0) }
        names.formUnion(ids)
        if binding == "versionTag" { pinned.formUnion(ids) }
        if binding == "deployment" { bound.formUnion(ids) }
    }

    private mutating func addProcessesForWords() {
        names.formUnion(names.filter { $0.kind == Self.word }.map { ItemID(ItemID.process, $0.name) })
    }

    // MARK: Expressions

    private mutating func addWords(in expression: String) {
        for text in Self.quotedTexts(in: expression) { add(word: text) }
        addVariables(in: expression)
    }

    /// Also the collection of `object://invoices/1.pdf`, and the type of `customer@3`.
    private mutating func add(word: String) {
        let name = word.trimmingPrefix("object://").prefix { $0 != "/" && $0 != "@" }
        let ids = [ItemID(Self.word, word), ItemID(Self.word, String(name))]
        names.formUnion(ids)
        if word.contains("@") { pinned.formUnion(ids) }
    }

    private mutating func addVariables(in text: String) {
        guard text.utf8.contains("camunda.vars.".utf8) else { return }
        for match in text.matches(of: /camunda\.vars\.(?:env|tenant)\.(?:`([^`]+)`|([A-Za-z0-9_]+))/) {
            names.insert(ItemID(.variable, String(match.1 ?? match.2 ?? "")))
        }
    }

    /// The string literals of an expression, except for the keys of contexts.
    private static func quotedTexts(in expression: String) -> [String] {
        let bytes = Array(expression.utf8)
        let quote = UInt8(ascii: "\"")
        var texts: [String] = []
        var place = 0
        while place < bytes.count, let start = bytes[place...].firstIndex(of: quote) {
            var end = start + 1
            while end < bytes.count, bytes[end] != quote { end += bytes[end] == UInt8(ascii: "\\") ? 2 : 1 }
            guard end < bytes.count else { break }
            if bytes[(end + 1)...].first(where: { $0 != UInt8(ascii: " ") }) != UInt8(ascii: ":") {
                texts.append(String(decoding: bytes[(start + 1)..<end], as: UTF8.self))
            }
            place = end + 1
        }
        return texts
    }
}
