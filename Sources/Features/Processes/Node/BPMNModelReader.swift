import BPMNModel
import BPMNParsing
import Bundles
import JSON
package import ProcessEngine
import ServiceDescriptions

/// Reads BPMN files for the engine.
package var bpmnModelReader: any ModelReader { BPMNModelReader() }

struct BPMNModelReader: ModelReader {
    func models(in content: [UInt8], resourceName: String) throws(Rejection) -> [ProcessModel] {
        guard
            [".bpmn", ".xml"].contains(where: resourceName.lowercased().hasSuffix) || BundleFile.isNamed(resourceName)
        else {
            throw Rejection(
                .invalidArgument,
                "The type of '\(resourceName)' is not known. Process models must end in .bpmn, decisions in .dmn and "
                    + "forms in .form"
            )
        }
        return try parse(content, resourceName, isDeployed: false, hasForms: true)
    }

    func deployedModels(in content: [UInt8], resourceName: String, hasForms: Bool) throws(Rejection) -> [ProcessModel] {
        try parse(content, resourceName, isDeployed: true, hasForms: hasForms)
    }

    func document(inYAML content: [UInt8], resourceName: String) throws(Rejection) -> JSONValue {
        let (bytes, values) = (ServiceDescription.byteLimit, ServiceDescription.valueLimit)
        do {
            return try YAMLDocument.json(content, byteLimit: bytes, valueLimit: values)
        } catch {
            throw Rejection(.invalidArgument, "\(resourceName):\(error.line): \(error.message)")
        }
    }

    private func parse(
        _ content: [UInt8],
        _ name: String,
        isDeployed: Bool,
        hasForms: Bool
    ) throws(Rejection) -> [ProcessModel] {
        do {
            return try BPMNParser.parse(content, resourceName: name, isDeployed: isDeployed, hasForms: hasForms)
                .processes
        } catch {
            throw Rejection(.invalidArgument, error.description)
        }
    }
}
