package import JSONSchema
package import Records

// What tools outside the engine need to know about resources.

extension DeploymentResource {
    /// The kind and id under which a deployment versions it; nil for a file with processes.
    ///
    /// - Parameter files: all files of the deployment.
    /// - Throws: a rejection if the file is invalid.
    package func identity(beside files: [DeploymentResource]) throws -> (kind: ResourceKind?, id: String)? {
        guard !isModel else { return nil }
        let identity = try ResourceFormat.of(self).read(self, files).identity
        return (identity.kind, identity.id)
    }
}

extension RecordStore {
    /// - Parameter name: `customer` for the latest version, or `customer@3`.
    package func dataType(named name: String, tenantID: String) throws -> TypeSchema? {
        try TypeName(name).flatMap { try typeFile($0, tenantID: tenantID) }.map { try compiledType($0.key) }
    }
}
