import BPMNModel
package import BPMNParsing
package import FEELChecking
package import JSON
package import JobSchema

/// A bundle as the BPMN model that is deployed for it. The same file always gives the same bytes. They contain the
/// file, and they are all that is stored: a later compiler cannot change what was deployed
/// (`docs/internals/runners.md`).
package struct CompiledBundle: Hashable, Sendable {
    /// A variable that a run is started with.
    package struct Input: Hashable, Sendable {
        package var name: String
        package var type: InputType
    }

    /// The id of the process.
    package var name: String
    /// In the order of the file.
    package var inputs: [Input]
    /// The ids of the elements that do the work of steps, in the order of the file.
    package var stepIDs: [String]
    /// BPMN with its diagram, in UTF-8.
    package var model: [UInt8]
    /// Risks that do not prevent a deployment, each with its file and line.
    package var warnings: [String] = []
    /// What the checker suspects in its expressions and jobs.
    package var review: [PlacedFinding] = []
    /// The jobs of plug-ins that were not checked, because no plug-ins were given.
    package var uncheckedJobs: [String] = []
    /// The paths in a runner's folder that its steps write.
    package var localOutputs: [String] = []

    /// - Parameters:
    ///   - fileName: for findings only.
    ///   - jobs: the built-in jobs that steps may use.
    ///   - plugins: the enabled ones. With nil, their steps are not checked.
    /// - Throws: everything that is wrong with the file; malformed YAML stops at its first error.
    package static func compile(
        _ file: [UInt8],
        fileName: String,
        jobs: [JobDeclaration],
        plugins: [PluginManifest]? = nil
    ) throws(BPMNError)
        -> CompiledBundle
    {
        var compiler = Compiler(findings: Findings(fileName: fileName, vocabulary: Vocabulary(jobs: jobs)))
        compiler.plugins = plugins
        let bundle = compiler.compile(file)
        if let error = compiler.findings.error { throw error }
        return bundle
    }

    /// What the checker finds with the help of other files; nil for a file that is refused.
    ///
    /// - Parameters:
    ///   - schemas: of the data types of inputs.
    ///   - declarations: of the bundle's project.
    package static func review(
        _ file: [UInt8],
        jobs: [JobDeclaration],
        schemas: DataTypeSchemas,
        declarations: Declarations
    ) -> [PlacedFinding]? {
        guard (try? compile(file, fileName: "", jobs: jobs)) != nil else { return nil }
        var compiler = Compiler(findings: Findings(fileName: "", vocabulary: Vocabulary(jobs: jobs)))
        compiler.isReview = true
        compiler.schemas = schemas
        compiler.declarations = declarations
        compiler.names.types["camunda"] = declarations.settings
        return compiler.compile(file).review
    }

    /// The warnings of a bundle or a BPMN model; none for any other file, and for one that is refused.
    package static func warnings(
        of file: [UInt8],
        fileName: String,
        jobs: [JobDeclaration],
        plugins: [PluginManifest]? = nil
    ) -> [String] {
        if BundleFile.isNamed(fileName) {
            return (try? compile(file, fileName: fileName, jobs: jobs, plugins: plugins))?.warnings ?? []
        }
        guard [".bpmn", ".xml"].contains(where: fileName.lowercased().hasSuffix) else { return [] }
        return (try? BPMNParser.parse(file, resourceName: fileName))?.warnings ?? []
    }

    /// An object with the `inputs` of a valid file. The model has their checks, but not their descriptions.
    package static func declaredInputs(in file: [UInt8]) -> JSONValue {
        let inputs = (try? YAMLReader.read(file))?["inputs"].flatMap { try? YAMLDocument.json($0) }?.objectValue
        return JSONValue(members: ["inputs": .object(inputs ?? JSONObject())])
    }

    /// The `timeZone` of a valid file. Whether it exists is for the caller to tell, as the compiler reads no files.
    package static func timeZone(in file: [UInt8]) -> (name: String, line: Int)? {
        guard let node = (try? YAMLReader.read(file))?["timeZone"], let name = node.scalar else { return nil }
        return (name, node.line)
    }

    /// The file that a model was compiled from; nil if it was drawn.
    package static func source(in model: [UInt8]) -> [UInt8]? {
        guard let start = model.firstRange(of: Array("<\(Compiler.sourceTag)>".utf8)),
            let end = model[start.upperBound...].firstIndex(of: UInt8(ascii: "<"))
        else { return nil }
        return XMLElement.unescaped(model[start.upperBound..<end])
    }
}
