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
        do {
            return try BPMNParser.parse(content, resourceName: resourceName).processes
        } catch {
            throw Rejection(.invalidArgument, error.description)
        }
    }
}
