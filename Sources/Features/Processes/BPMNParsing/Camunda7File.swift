import XMLReading

/// What shows that a model was made for Camunda 7, whose settings are in a namespace that is not read.
struct Camunda7File {
    private static let namespace = "http://camunda.org/schema/1.0/bpmn"
    /// A process does the same without these.
    private static let harmless: Set<String> = [
        "async", "asyncAfter", "asyncBefore", "exclusive", "failedJobRetryTimeCycle", "historyTimeToLive",
        "isStartableInTasklist", "jobPriority", "modelerTemplate", "modelerTemplateVersion", "properties", "versionTag",
    ]
    private static let advice =
        "Convert it with Camunda's Diagram Converter: "
        + "https://docs.camunda.io/docs/guides/migrating-from-camunda-7/migration-tooling"

    private let position: XMLDocument.Position
    /// The names of the settings that would be lost, sorted.
    private let lost: [String]
    /// Whether it also has settings that are read, so that somebody has adapted it.
    private let isAdapted: Bool

    /// Nil for any other file.
    init?(_ document: XMLDocument) {
        let platform = document[0]["http://camunda.org/schema/modeler/1.0\nexecutionPlatform"]
        guard platform != "Camunda Cloud" else { return nil }
        let prefix = Self.namespace + "\n"
        var settings = Set(document.skipped.filter { $0.namespace == Self.namespace }.map(\.name))
        for element in document.elements {
            for attribute in element.attributes where attribute.name.hasPrefix(prefix) && !attribute.value.isEmpty {
                settings.insert(String(attribute.name.dropFirst(prefix.count)))
            }
        }
        // Web Modeler writes this one into files for either version.
        settings.remove("diagramRelationId")
        self.position = document[0].position
        self.lost = settings.subtracting(Self.harmless).sorted()
        self.isAdapted = document.elements.contains { $0.namespace != XMLNamespace.bpmn.rawValue }
        let isMeant = platform == "Camunda Platform" || !settings.isEmpty
        guard self.isAdapted ? !self.lost.isEmpty : isMeant else { return nil }
    }

    private var message: String {
        guard !self.lost.isEmpty else { return "This file is for Camunda 7, and Thalweg runs models for Camunda 8." }
        let names = self.lost.prefix(5).map { quoted("camunda:" + $0) } + (self.lost.count > 5 ? ["…"] : [])
        let subject = self.isAdapted ? "This file has settings for Camunda 7" : "This file is for Camunda 7"
        return "\(subject), and Thalweg does not read \(names.joined(separator: ", "))."
    }

    /// The one finding that stands for all others; nil if the file may deploy, or is better helped by its own findings.
    func refusal(of resourceName: String, hasFindings: Bool) -> BPMNError? {
        guard !self.isAdapted, hasFindings || !self.lost.isEmpty else { return nil }
        let finding = ValidationFinding(
            resourceName: resourceName,
            line: self.position.line,
            column: self.position.column,
            elementID: nil,
            rule: .camunda7,
            message: self.message,
            advice: Self.advice
        )
        return BPMNError(findings: [finding])
    }

    var warning: String { "\(self.message) \(Self.advice)" }

    func warning(in resourceName: String) -> String {
        "\(shown(resourceName, limit: 1_024)):\(self.position.line): warning: \(self.warning)"
    }
}

extension BPMNParser {
    /// Says that a model was made for Camunda 7, and which of its settings are not read. Nil for any other file.
    package static func camunda7Warning(about bytes: [UInt8]) -> String? {
        (try? XMLTree(bytes, resourceName: "", limits: .default))?.camunda7?.warning
    }
}
