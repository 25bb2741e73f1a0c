package import BPMNModel
import BPMNParsing
import Gateway
package import HTTPAPI
package import JSONSchema
package import ProcessEngine

extension TypeSource {
    /// Nil for a resource that is no data type.
    package init?(_ resource: DeployedResource) {
        guard resource.kind == nil, !resource.importedKeys.isEmpty, let name = TypeName(fileName: resource.id) else {
            return nil
        }
        self.init(
            key: resource.key.rawValue,
            name: name.at(Int32(clamping: resource.version)),
            content: resource.file.content,
            imports: resource.importedKeys.map(\.rawValue)
        )
    }
}

/// Deployed data types. None of these checks a permission.
extension Call {
    /// The versions of all types of a tenant in `View.resourceVersion`, deleted ones included.
    package static func typeFilters(tenantID: String) -> [SearchFilter] {
        let view = View.resourceVersion
        return [
            view.equals("tenantId", .text(tenantID)),
            .compare(field: view.position("kind"), .exists, values: [.integer(0)]),
            .compare(field: view.position("imports"), .exists, values: [.integer(1)]),
        ]
    }

    /// The named version of a type, or else its newest one that is not deleted.
    ///
    /// - Parameter newest: the key of the newest version of any type that counts, deleted or not.
    package func dataType(_ name: TypeName, tenantID: String, upTo newest: Key? = nil) async throws -> TypeSource? {
        let view = View.resourceVersion
        var filters = Self.typeFilters(tenantID: tenantID) + [view.equals("resourceId", .text(name.fileName))]
        let isKept = SearchFilter.compare(field: view.position("deletedAt"), .exists, values: [.integer(0)])
        if let version = name.version {
            filters.append(view.equals("version", .integer(Int64(version))))
        } else if let newest {
            filters.append(.compare(field: view.position("resourceKey"), .lessOrEqual, values: [.key(newest)]))
            filters.append(.any([isKept, view.equals("resourceKey", .key(newest))]))
        } else {
            filters.append(isKept)
        }
        let newestFirst = [SearchSort(field: view.position("version"), isDescending: true)]
        let request = SearchRequest(view: view, filter: .all(filters), sort: newestFirst, limit: 1)
        return try await self.seeingAll.page(request).rows.first.flatMap { TypeSource(DeployedResource($0)) }
    }

    /// These types, followed by all that they import.
    package func withImports(_ types: [TypeSource]) async throws -> [TypeSource] {
        var sources = types
        do {
            while let key = try sources.missingImport() {
                guard let source = TypeSource(try await self.seeingAll.resource(Key(key))) else { break }
                sources.append(source)
            }
        } catch let error as SchemaError {
            throw Problem.invalid(error.description)
        }
        return sources
    }

    /// Compiles the first of these types.
    package func schema(of types: [TypeSource]) async throws -> TypeSchema {
        let sources = try await self.withImports(types)
        do {
            // A large schema must not block the other connections of this thread.
            return try await Task.detached { try TypeSchema(sources) }.value
        } catch {
            throw Problem.invalid("\(error)")
        }
    }

    /// The model of a definition; nil if it is gone, or if its file does not pass the test.
    package func model(ofDefinition key: Key, id: String, where isWanted: ([UInt8]) -> Bool = { _ in true })
        async throws
        -> ProcessModel?
    {
        guard let xml = try await self.seeingAll.queries({ try await $0.definitionXML(key, consistency: $1) }),
            isWanted(xml)
        else { return nil }
        return try BPMNParser.parse(xml, resourceName: "", isDeployed: true, hasForms: true).processes.first {
            $0.id == id
        }
    }

    /// The form for typed variables; nil if none of the types is deployed.
    func generatedForm(for data: [DataObject], tenantID: String, upTo newest: Key? = nil) async throws -> DeployedForm?
    {
        var variables: [TypeForm.Variable] = []
        var latest: TypeSource?
        for object in data where !object.variable.contains(".") {
            guard let name = TypeName(object.type),
                let source = try await self.dataType(name, tenantID: tenantID, upTo: newest)
            else { continue }
            if source.key > latest?.key ?? .min { latest = source }
            let schema = try await self.schema(of: [source])
            variables.append(
                .init(
                    object.variable,
                    schema,
                    isList: object.isList,
                    isRequired: !object.isOptional,
                    isReadOnly: object.isReadOnly
                )
            )
        }
        return latest.map { DeployedForm(TypeForm(variables), of: $0, tenantID: tenantID) }
    }

    /// A warning for each type that the data objects of deployed models name, and that is not deployed.
    func missingTypes(in resources: [DeploymentResource], tenantID: String) async throws -> [String] {
        var warnings: [String] = []
        for resource in resources where resource.content.firstRange(of: "structureRef".utf8) != nil {
            let parsed = await Task.detached { try? BPMNParser.parse(resource.content, resourceName: resource.name) }
                .value
            var seen: Set<String> = []
            for (_, object) in parsed?.processes.flatMap(\.typeUses) ?? [] where seen.insert(object.type).inserted {
                guard seen.count <= 100, let name = TypeName(object.type),
                    try await self.dataType(name, tenantID: tenantID) == nil
                else { continue }
                warnings.append(
                    "\(resource.name): \(TypeName.warningStart) '\(name)' is not deployed, so "
                        + "\(Problem.quoted(object.variable)) is not checked. Deploy \(name.fileName)."
                )
            }
        }
        return warnings
    }
}
