import BPMNModel
import BPMNParsing
import ProcessEngine

/// Reads BPMN files for the engine.
struct BPMNModelReader: ModelReader {
    func models(in content: [UInt8], resourceName: String) throws(Rejection) -> [ProcessModel] {
        guard resourceName.hasSuffix(".bpmn") || resourceName.hasSuffix(".xml") || BundleFile.isNamed(resourceName)
        else {
            throw Rejection(
                .invalidArgument,
                "Expected a BPMN file with the ending .bpmn, but got '\(resourceName)': "
                    + "other resources (DMN, forms) are not supported yet by this version"
            )
        }
        return try parse(content, resourceName, isDeployed: false)
    }

    package func deployedModels(in content: [UInt8], resourceName: String) throws(Rejection) -> [ProcessModel] {
        try parse(content, resourceName, isDeployed: true)
    }

    private func parse(_ content: [UInt8], _ name: String, isDeployed: Bool) throws(Rejection) -> [ProcessModel] {
        do {
            return try BPMNParser.parse(content, resourceName: name, isDeployed: isDeployed).processes
        } catch {
            throw Rejection(.invalidArgument, error.description)
        }
    }
}
