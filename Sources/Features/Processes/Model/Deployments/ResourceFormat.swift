package import BPMNModel
package import DMN
import Forms
import JSON
import JSONSchema
import Records
import ServiceDescriptions

/// The metadata of a deployed file that is needed to version it.
struct ResourceOutline {
    /// A resource, or a part of one that has versions of its own.
    struct Identity {
        /// Nil for a plain file.
        var kind: ResourceKind?
        var id: String
        var title: String?
        var versionTag: String?
    }

    var resource: DeploymentResource
    var identity: Identity
    var parts: [Identity] = []
    /// The names of the other files of the deployment that it needs, directly or through others.
    var imports: [String] = []
    /// For a data type: itself, and the types that it refers to.
    var types: [TypeName] = []
}

/// How files with one suffix are checked and identified. To add a format, add its `ResourceKind` and a row to `all`;
/// versions, bindings, deletion and distribution to the groups are the same for every format.
struct ResourceFormat: Sendable {
    let suffix: String
    /// Gets the file and all files of the deployment. Throws an error whose description names the file.
    let read: @Sendable (DeploymentResource, [DeploymentResource]) throws -> ResourceOutline

    private static let all = [
        ResourceFormat(suffix: ".rpa") { file, _ in try script(file) },
        ResourceFormat(suffix: ".dmn") { try decisions($0, beside: $1) },
        ResourceFormat(suffix: ".form") { file, _ in try form(file) },
        ResourceFormat(suffix: ServiceDescription.suffix) { file, _ in
            ResourceOutline(
                resource: file,
                identity: .init(kind: .service, id: ServiceDescription.id(ofFile: file.name) ?? "")
            )
        },
        ResourceFormat(suffix: TypeName.fileSuffix) { file, _ in try dataType(file) },
    ]

    private static let plain = ResourceFormat(suffix: "") { file, _ in
        ResourceOutline(resource: file, identity: .init(id: file.name))
    }

    /// Of an id together with its version tag.
    static let idBytes = 1_024

    static func of(_ file: DeploymentResource) -> ResourceFormat {
        if file.isKubernetesService { return plain }
        return all.first { file.name.lowercased().hasSuffix($0.suffix) } ?? plain
    }

    private static func script(_ file: DeploymentResource) throws -> ResourceOutline {
        let script = (try? JSONParser.parse(file.content))?.objectValue
        let tag = script?["versionTag"]?.stringValue
        guard let id = script?["id"]?.stringValue, !id.isEmpty, id.utf8.count + (tag?.utf8.count ?? 0) <= idBytes
        else {
            throw Rejection(
                .invalidArgument,
                "'\(file.name)' must be a JSON object with an 'id' (at most \(idBytes) bytes with its 'versionTag')"
            )
        }
        return ResourceOutline(resource: file, identity: .init(id: id, versionTag: tag))
    }

    private static func decisions(
        _ file: DeploymentResource,
        beside files: [DeploymentResource]
    ) throws -> ResourceOutline {
        let model = try file.decisionModel(beside: files)
        if model.readsSecrets { throw refusal(ofSecretsIn: file) }
        return ResourceOutline(
            resource: file,
            identity: .init(kind: .decisionRequirements, id: model.id, title: model.name),
            parts: model.decisions.map { .init(kind: .decision, id: $0.id, title: $0.name, versionTag: $0.versionTag) },
            imports: model.importedResourceNames
        )
    }

    private static func form(_ file: DeploymentResource) throws -> ResourceOutline {
        let form: Form
        do { form = try Form(file.content) } catch { throw Rejection(.invalidArgument, "\(file.name): \(error)") }
        if form.readsSecrets { throw refusal(ofSecretsIn: file) }
        return ResourceOutline(
            resource: file,
            identity: .init(kind: .form, id: form.id, versionTag: form.versionTag)
        )
    }

    private static func refusal(ofSecretsIn file: DeploymentResource) -> Rejection {
        Rejection(
            .invalidArgument,
            "\(file.name): Only the inputs of connectors can read 'camunda.secrets', so that no secret is stored or "
                + "shown. Remove it"
        )
    }
}

extension DeploymentResource {
    private static let modelExtensions = ["", "bpmn", "bpmn2", "xml"]

    fileprivate var fileExtension: String {
        name.lastIndex(of: ".").map { name[$0...].dropFirst().lowercased() } ?? ""
    }

    /// Kubernetes manifests are often named like service descriptions, and stay plain files.
    fileprivate var isKubernetesService: Bool {
        ServiceDescription.id(ofFile: name) != nil
            && content.split(separator: UInt8(ascii: "\n")).contains { $0.starts(with: "apiVersion:".utf8) }
    }

    /// Whether it has processes.
    package var isModel: Bool { Self.modelExtensions.contains(fileExtension) || BundleFile.isNamed(name) }

    /// Whether it is an RPA script: a JSON object that states its own id.
    package var isScript: Bool { fileExtension == "rpa" }
    package var hasDecisions: Bool { fileExtension == "dmn" }

    /// - Parameter files: those that it may import.
    package func decisionModel(beside files: [DeploymentResource]) throws(Rejection) -> DecisionModel {
        let others = files.filter(\.hasDecisions).map { DMNFile(name: $0.name, bytes: $0.content) }
        do {
            return try DecisionModel.parse(DMNFile(name: name, bytes: content), others: others)
        } catch {
            throw Rejection(.invalidArgument, error.description)
        }
    }
}

extension ProcessModel {
    /// Its embedded forms as resources, each once.
    func embeddedForms(resourceName: String) -> [ResourceOutline] {
        var seen: Set<TextID> = []
        return elements.compactMap { element in
            guard let form = element.form, let schema = form.embeddedSchema, case .literal(let id) = form.link.id,
                seen.insert(TextID(id)).inserted
            else { return nil }
            let resource = DeploymentResource(name: resourceName, content: Array(schema.utf8))
            return ResourceOutline(resource: resource, identity: .init(kind: .embeddedForm, id: id))
        }
    }
}

extension ResourceKind? {
    /// For messages.
    var noun: String {
        switch self {
        case nil: "resource"
        case .decisionRequirements?: "decision requirements"
        case .decision?: "decision"
        case .form?, .embeddedForm?: "form"
        case .service?: "service description"
        }
    }
}

extension FormDefinition {
    package var kind: ResourceKind { embeddedSchema == nil ? .form : .embeddedForm }
}
