import Basics

extension FileContents {
    /// A model, bundle or other file that can be deployed, in the encoding in which the server stores it.
    package static func resource(at path: String) throws(ClientFailure) -> [UInt8] {
        let bytes = try read(path, limit: deploymentBytesLimit)
        do { return try TextFile.resource(bytes, named: path) } catch { throw .usage(error.description) }
    }
}
